/**
 * JSON documents: random changes against a model, and damaged texts, paths and payloads. Bad input has to get an error reply and
 * change nothing, a text is accepted exactly if JSON.parse reads it, and no memory is lost.
 */
import assert from 'node:assert/strict';
import type { Random } from '../../src/base/random.ts';
import {
  patched, pick, put, randomName, randomPath, randomValue, remove, type Spot, textOf, type Value, valueAt,
} from '../families/json/model.ts';
import { itemsOf, payloadOf } from '../families/sketches/payloads.ts';
import { CommandBench } from '../unit/commands/command-bench.ts';
import type { FuzzTarget } from './fuzz-target.ts';

const paths = [
  '$..a[?(@.b>1 && @.c=~"^x.*" || $.a!=null)]', '$["a","b"][0,-1][1:9:2].*', 'a.b[0]', '$[?!match(@.a, \'[a-c]+\') && length(@)>=count(@..*)]',
  '$..[?search(value(@[0]), "\\u00e9")][::-1, "a", 2]', '$..[?@==$[0] || @<=1.5e3]',
];
const tokens = [...'"\'\\[]{}(),:.-+*?@$ \n0eE1u\0\x01\x05\xff\xc3', '\\u', '\\ud83d', '..', 'null', '1e999', '&&'];
let shared: CommandBench | undefined;

export const jsonChangesTarget: FuzzTarget = {
  name: 'json-changes',
  run: onBench((bench, random) => {
    const holder = [randomValue(random, pick(random, [5, 60, 400]))];
    bench.run(['JSON.SET', 'k', '$', textOf(holder[0]!)]);
    for (let step = 0; step < 40; step++) {
      const { path, spots } = randomPath(random, holder);
      assert.equal(printed(bench, 'k', path), textOf(spots.map(valueAt)), path);
      const words = change(random, path, spots);
      if (words === undefined) continue;
      assert.doesNotMatch(bench.run([`JSON.${words[0]}`, 'k', ...words.slice(1)]), /^-/);
      if (words[0] === 'DEL' && textOf(holder[0]!).length === 2) return assert.equal(bench.run('EXISTS k'), ':0\r\n');
      assert.equal(printed(bench, 'k', '.'), textOf(holder[0]!), words.join(' ').slice(0, 200));
    }
    bench.run('COPY k copy');
    assert.equal(printed(bench, 'copy', '.'), textOf(holder[0]!));
    const usedBytes = bench.keyspaces[0]!.arena.usedBytes - Number(bench.read('JSON.DEBUG MEMORY k'));
    bench.run('JSON.SET k $ 0');
    assert.equal(bench.keyspaces[0]!.arena.usedBytes - 16, usedBytes, 'a document counts its bytes');
  }),
};

export const jsonParsersTarget: FuzzTarget = {
  name: 'json-parsers',
  run: onBench((bench, random) => {
    const text = textOf(randomValue(random, pick(random, [1, 8, 200])));
    bench.run(['JSON.SET', 'k', '$', `[${text},[0.1,2]]`, ...pick(random, [[], ['FPHA', 'FP32']])]);
    const before = printed(bench, 'k', '.');
    for (let i = 0; i < 10; i++) {
      tryText(bench, damaged(random, text));
      bench.run(['JSON.GET', 'k', damaged(random, pick(random, paths))]);
      tryPayload(bench, random);
    }
    assert.equal(printed(bench, 'k', '.'), before);
  }),
};

function onBench(run: (bench: CommandBench, random: Random) => void): FuzzTarget['run'] {
  return (random) => {
    const bench = shared ?? new CommandBench({ databases: 1 });
    shared = undefined;
    run(bench, random);
    bench.events();
    bench.checkAndFlush();
    shared = bench;
  };
}

function printed(bench: CommandBench, key: string, path: string): string {
  const reply = bench.run(['JSON.GET', key, path]);
  return reply.slice(reply.indexOf('\n') + 1, -2);
}

/** Changes the model, and returns the command that does the same, without its key. */
function change(random: Random, path: string, spots: readonly Spot[]): string[] | undefined {
  const value = randomValue(random, spots.length > 5 ? 3 : pick(random, [1, 1, 5, 30, 200]));
  const arrays = spots.map(valueAt).filter((each) => Array.isArray(each));
  const update = (next: (old: Value) => Value): void => spots.forEach((spot) => put(spot, next(valueAt(spot))));
  const least = Math.min(...arrays.map(({ length }) => length), 500);
  const index = random.below(least + 1);
  switch (random.below(11)) {
    case 0:
      update(() => value);
      return ['SET', path, textOf(value)];
    case 1: {
      const [object, name] = [valueAt(spots[0]!), randomName(random)];
      if (/[*:]/.test(path) || !(object instanceof Map)) return undefined;
      object.set(name, value);
      return ['SET', `${path}[${JSON.stringify(name)}]`, textOf(value)];
    }
    case 2:
      update((old) => patched(old, value));
      return ['MERGE', path, textOf(value)];
    case 3:
      if (path === '$') return undefined;
      remove(spots);
      return ['DEL', path];
    case 4:
      for (const array of arrays) array.splice(index, 0, structuredClone(value), '1');
      return ['ARRINSERT', path, String(index), textOf(value), '1'];
    case 5:
      for (const array of arrays) array.push(structuredClone(value));
      return ['ARRAPPEND', path, textOf(value)];
    case 6:
      for (const array of arrays) array.splice(Math.min(index, array.length - 1), 1);
      return ['ARRPOP', path, String(index)];
    case 7:
      update((old) => (Array.isArray(old) ? old.slice(1, index + 1) : old));
      return ['ARRTRIM', path, '1', String(index)];
    case 8: {
      const tail = 'y\\"'.repeat(pick(random, [0, 1, 200]));
      update((old) => (typeof old === 'string' && old.startsWith('"') ? `${old.slice(0, -1)}${tail}"` : old));
      return ['STRAPPEND', path, `"${tail}"`];
    }
    case 9:
      if (spots.map(valueAt).some((old) => typeof old === 'string' && /^-?\d+[.e]|^-?\d{19}/.test(old))) return undefined;
      update((old) => (typeof old === 'string' && /^-?\d/.test(old) ? String(BigInt(old) - 99_999n) : old));
      return ['NUMINCRBY', path, '-99999'];
    default:
      update((old) => (old === 'true' ? 'false' : old === 'false' ? 'true' : old));
      return ['TOGGLE', path];
  }
}

function damaged(random: Random, text: string): string {
  let result = text;
  for (let left = random.below(3); left > 0; left--) {
    const at = random.below(result.length + 1);
    result = result.slice(0, at) + pick(random, tokens).repeat(random.below(2)) + result.slice(at + pick(random, [0, 1, 1, 1e9]));
  }
  return result;
}

function tryText(bench: CommandBench, text: string): void {
  const reply = bench.run(['JSON.SET', 'text', '$', text]);
  const wanted = parsed(text);
  assert.equal(reply === '+OK\r\n', wanted !== undefined, `${text}: ${reply}`);
  if (wanted !== undefined) assert.deepEqual(parsed(printed(bench, 'text', '.')), wanted);
}

/** Returns undefined for what is no JSON, and for what Redis refuses beyond that: bad UTF-8, lone surrogates, and infinite numbers. */
function parsed(text: string): unknown {
  try {
    const decoded = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Buffer.from(text, 'latin1'));
    for (const [token] of decoded.matchAll(/"(?:[^"\\]|\\.)*"|[\d.eE+-]+/g)) {
      assert(token.startsWith('"') ? (JSON.parse(token) as string).isWellFormed() : Math.abs(Number(token)) !== Infinity);
    }
    return JSON.parse(decoded);
  } catch {
    return undefined;
  }
}

function tryPayload(bench: CommandBench, random: Random): void {
  const dumped = bench.run('DUMP k');
  const { id, items } = itemsOf(Buffer.from(dumped.slice(dumped.indexOf('\n') + 1, -2), 'latin1'));
  const body = items[0] as Buffer;
  body[random.below(body.length)] = random.below(256);
  if (bench.run(['RESTORE', 'restored', '0', payloadOf(id, [body]), 'REPLACE']).startsWith('-')) return;
  assert.notEqual(parsed(printed(bench, 'restored', '.')), undefined);
}
