/** What gets into a dictionary, what it saves, and when it goes. */
import { expect, it } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { Random } from '../../../src/base/random.ts';
import { pack, portableZstd, unpack, zstd } from '../../../src/base/zstd.ts';
import { Dictionaries } from '../../../src/cold/dictionaries.ts';
import { DictionaryTrainer } from '../../../src/cold/dictionary-trainer.ts';
import { findSharedPieces, sharersMin } from '../../../src/cold/shared-pieces.ts';
import { jsonValue, randomValue, webValue } from '../../support/web-values.ts';

const random = new Random(1);
const token = () => randomValue(random, 12).toString('hex');
const session = (more = '') =>
  Buffer.from(`{"user":"${token()}","theme":"dark","language":"en-GB","roles":["reader"]${more}}`);

function train(
  trainer: DictionaryTrainer,
  count: number,
  valueOf: (i: number) => Uint8Array,
  keyOf = (i: number) => i,
) {
  const { dictionaries } = trainer;
  for (let i = 0; i < count; i++) {
    const [plain, number] = [valueOf(i), dictionaries.acquire(0)];
    const packedBytes = pack(plain, plain.length, dictionaries.at(number))!.length;
    dictionaries.release(number);
    trainer.show({ type: 0, keyHash: keyOf(i), plain, packedBytes, isPaced: false });
  }
}

/** Stays a user of it. */
const currentOf = ({ dictionaries }: DictionaryTrainer) => dictionaries.at(dictionaries.acquire(0))!;

it('takes only pieces that many values have', () => {
  const [rare, common] = [token(), token()];
  const values = Array.from({ length: 300 }, (_, i) =>
    session(i < sharersMin - 1 ? rare.repeat(9) : i < 30 ? common : ''),
  );
  const starts = values.reduce((ends, value) => [...ends, ends.at(-1)! + value.length], [0]);
  const search = findSharedPieces({ bytes: Buffer.concat(values), starts }, 32_768);
  let found = search.next();
  while (!found.done) found = search.next();
  const content = Buffer.from(found.value.content);
  expect([content.includes(common), content.includes('"theme":"dark"')]).toEqual([true, true]);
  const secrets = [rare, ...values.map((value) => value.toString('latin1', 9, 33))];
  expect(secrets.filter((secret) => [0, 8, 16].some((at) => content.includes(secret.slice(at, at + 8))))).toEqual([]);
});

it('does not take for shared what one key has had many times', () => {
  const trainer = new DictionaryTrainer(new Dictionaries());
  const secret = token();
  train(
    trainer,
    3000,
    (i) => session(i % 2 === 0 ? secret : ''),
    (i) => (i % 2 === 0 ? 0 : i),
  );
  const bytes = Buffer.from(currentOf(trainer).bytes);
  expect([bytes.includes('"theme":"dark"'), bytes.includes(secret.slice(0, 8))]).toEqual([true, false]);
});

it('takes small values to a third, and makes a further dictionary only when the data has changed', () => {
  const trainer = new DictionaryTrainer(new Dictionaries());
  const padded = () => session(`,"about":"${'Nothing is known of this user so far. '.repeat(20)}"`);
  const currents = [padded, padded, () => padded().toReversed()].map((valueOf) => {
    train(trainer, 4000, valueOf);
    return currentOf(trainer);
  });
  expect([currents[0] === currents[1], currents[1] === currents[2]]).toEqual([true, false]);
  expect(pack(session(), 1000, currents[0])!.length).toBeLessThan(session().length / 3);
});

it('erases a dictionary that is forgotten with its last value, and the samples with it', () => {
  const memory = Dictionaries.memory();
  const trainer = new DictionaryTrainer(new Dictionaries(memory));
  const { dictionaries } = trainer;
  const holds = (text: string) => Buffer.from(memory).includes(text);
  train(trainer, 2000, () => session());
  const number = dictionaries.acquire(0);
  dictionaries.forget();
  expect([dictionaries.count, dictionaries.acquire(0), holds('"theme"')]).toEqual([1, 0, true]);
  dictionaries.release(number);
  expect([dictionaries.count, holds('"theme"')]).toEqual([0, false]);
  train(trainer, 8000, () => Buffer.from(`<order number="${token()}" state="waiting for payment" currency="EUR"/>`));
  expect([holds('waiting for payment'), holds('"theme"')]).toEqual([true, false]);
});

it.runIf(linuxFfi() !== undefined)('calls zstd directly, with values that node:zlib reads and makes too', () => {
  const trainer = new DictionaryTrainer(new Dictionaries());
  train(trainer, 2000, () => session());
  expect(zstd()).not.toBe(portableZstd);
  const large = [300, 65_536, 65_537, 400_000].map((bytes) =>
    Buffer.from(jsonValue(random, bytes + 1000)).subarray(0, bytes),
  );
  for (const plain of [session(), randomValue(random, 100), randomValue(random, 70_000), ...large]) {
    for (const [from, to] of [
      [zstd(), portableZstd],
      [portableZstd, zstd()],
    ]) {
      const dictionary = plain.length < 1000 ? currentOf(trainer) : undefined;
      const [bytes, target] = [Buffer.from(pack(plain, plain.length, dictionary, from)!), Buffer.alloc(plain.length)];
      unpack({ bytes, at: 0, packedBytes: bytes.length, plainBytes: plain.length, dictionary }, target, to);
      expect([target.equals(plain), pack(plain, 5, dictionary, from)]).toEqual([true, undefined]);
    }
  }
});

it('goes on with the same context of node:zlib after a value that does not shrink, and beyond the kept ones', () => {
  const dictionaries = Array.from({ length: 12 }, () => portableZstd.digest(Buffer.from(webValue(random, 2000))));
  for (let i = 0; i < 60; i++) {
    const dictionary = dictionaries[random.below(13)];
    const plain = Buffer.from(webValue(random, 500).repeat(i % 10 === 0 ? 600 : 2));
    expect(pack(plain, 5, dictionary, portableZstd)).toBeUndefined();
    const bytes = Buffer.from(pack(plain, plain.length - 1, dictionary, portableZstd)!);
    const target = Buffer.alloc(plain.length);
    unpack({ bytes, at: 0, packedBytes: bytes.length, plainBytes: plain.length, dictionary }, target, portableZstd);
    expect(target.equals(plain)).toBe(true);
  }
});
