/**
 * Users are judged by the keys that a command names. Random commands of all families show that those are the keys that it touches: it
 * looks for no others and changes no others, and whoever may only read is refused whatever changes something.
 */
import { afterEach, expect, test } from 'vitest';
import { Judge, Denial } from '../../src/acl/judge.ts';
import { readUser } from '../../src/acl/user-lines.ts';
import { Call } from '../../src/commands/call/call.ts';
import { findKeys, KeyList } from '../../src/commands/table/keys.ts';
import { CommandIndex } from '../../src/commands/server/command-index.ts';
import { Place, placeOf, type RunnableCommand } from '../../src/commands/table/table.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { Request } from '../../src/protocol/request.ts';
import { families } from '../generator/grammar.ts';
import { makeEpisode } from '../generator/episode.ts';
import { roundsOf } from '../support/long-run.ts';
import { CommandBench } from '../unit/commands/command-bench.ts';

const seed = 22;
const commandCount = roundsOf(4000);
const index = new CommandIndex();
const judge = new Judge();
/** These commands only read in redis-server's eyes, though they keep notes with the value. */
const readingNotes = new Set(['pfcount', 'pfdebug', 'xreadgroup']);
const reader = readUser(['reader', 'on', '+@all', '%R~*'], true);
const find = Keyspace.prototype.find;
const findStored = Call.prototype.findStored;

afterEach(() => {
  Keyspace.prototype.find = find;
  Call.prototype.findStored = findStored;
});

test.each(Object.keys(families))('commands of the family %s touch the keys that they name', (family) => {
  const bench = new CommandBench();
  const touched = new Set<string>();
  // A spy would keep every call.
  Keyspace.prototype.find = function look(this: Keyspace, db, slot, key, offset, length) {
    touched.add(textOf(key, offset, length));
    return find.call(this, db, slot, key, offset, length);
  };
  Call.prototype.findStored = function look(this: Call, keyspace, slot, i) {
    touched.add(textOf(this.bytes, this.offset(i), this.length(i)));
    return findStored.call(this, keyspace, slot, i);
  };
  const wrong: object[] = [];
  const [succeeded, whole] = [new Set<string>(), new Set<string>()];
  for (const command of makeEpisode(seed, commandCount, family)) {
    const words = command.map((word) => Buffer.from(word, 'latin1'));
    const found = index.resolve(words);
    if (found === undefined || (placeOf[found.id] !== Place.shard && placeOf[found.id] !== Place.everyShard)) continue;
    const request = Request.of(found.id, words);
    if ((found.row as RunnableCommand & { readsOtherKeys?: (request: Request) => boolean }).readsOtherKeys?.(request) === true) continue;
    touched.clear();
    bench.takeEffects();
    bench.events();
    const reply = bench.run(command);
    const named = keysOf(request);
    const expired = new Set(bench.events().filter((event) => event.startsWith('x ')).map((event) => event.slice('x expired '.length)));
    const changed = bench.takeEffects().flatMap(({ words: effect }) => [...keysOf(Request.of(index.resolve(effect)!.id, effect))]).filter((key) => !expired.has(key));
    const others = [...touched, ...changed].filter((key) => !named.has(key));
    const isOpenToReaders = changed.length > 0 && !readingNotes.has(found.name) && judge.judge(reader, request, 0) !== Denial.key;
    if (others.length > 0 || isOpenToReaders) wrong.push({ command: command.join(' '), others, isOpenToReaders });
    if (reply.startsWith('-') || named.size === 0) continue;
    succeeded.add(found.name);
    if (touched.size === named.size) whole.add(found.name);
  }
  expect(wrong).toEqual([]);
  expect(whole.size).toBeGreaterThan(0);
  expect([...succeeded].filter((name) => !whole.has(name))).toEqual([]);
});

function keysOf(request: Request): Set<string> {
  const list = new KeyList();
  findKeys(request, list);
  return new Set(Array.from({ length: list.length }, (_, i) => textOf(request.bytes, request.offset(list.at(i)), request.length(list.at(i)))));
}

function textOf(bytes: Uint8Array, offset: number, length: number): string {
  return Buffer.from(bytes.slice(offset, offset + length)).toString('latin1');
}
