/** Sums in two doubles against those in bigints. */
import { expect, test } from 'vitest';
import { FloatSum } from '../../../src/base/float-sum.ts';
import { addLongDoubles, formatLongDouble, parseLongDouble } from '../../../src/base/long-double.ts';
import { QuickFloat } from '../../../src/base/quick-float.ts';
import { Random } from '../../../src/base/random.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from './seed.ts';

const random = new Random(seed);
const sum = new FloatSum();
const whole = (text: string): [Buffer, number, number] => [Buffer.from(`9${text}9`), 1, text.length];

function add(value: string | undefined, amount: string): string | undefined {
  if (!sum.begin(...whole(amount)) || (value !== undefined && !sum.addText(...whole(value)))) return undefined;
  const length = sum.print();
  return Buffer.from(sum.text.subarray(0, length)).toString();
}

function addInBigInts(value: string | undefined, amount: string): string | undefined {
  const [a, b] = [parseLongDouble(...whole(value ?? '0')), parseLongDouble(...whole(amount))];
  return a === undefined || b === undefined ? undefined : formatLongDouble(addLongDoubles(a, b));
}

/** Runs of zeros and nines lead to carries. */
function digits(count: number): string {
  const usual = '09'[random.below(4)];
  return Array.from({ length: count }, () => (random.below(8) > 0 ? usual : undefined) ?? random.below(10)).join('');
}

/** Numbers near powers of two, and fractions with few bits, lead to ties. */
function decimal(): string {
  const before = random.below(4) === 0 ? String(2 ** random.below(51) - random.below(2)) : digits(1 + random.below(16));
  const binary = (random.below(2 ** 20) / 2 ** 20 / 2 ** random.below(4)).toFixed(1 + random.below(18)).slice(1);
  const behind = [binary, '', `.${digits(random.below(19))}`, `.${digits(17)}`][random.below(4)];
  return `${random.below(3) === 0 ? '-' : ''}${random.below(4) === 0 ? '0' : before}${behind}`;
}

test('random sums are those of long doubles', () => {
  const wrong: unknown[] = [];
  for (let round = 0; round < sized(4000, 20_000); round++) {
    const amount = decimal();
    let value = random.below(10) === 0 ? undefined : decimal();
    for (let step = 0; step < 3; step++) {
      const [got, expected] = [add(value, amount), addInBigInts(value, amount)];
      if (got !== expected) wrong.push({ value, amount, got, expected });
      value = random.below(4) === 0 ? `-${got}` : got;
    }
  }
  expect(wrong.slice(0, 5)).toEqual([]);
});

test('other spellings, and what is no number, are read as long doubles are', () => {
  const texts = [
    '',
    '-',
    '.',
    '1.',
    '.5',
    '-.5',
    '+1',
    '-0',
    '1e3',
    '0x10',
    '1.5.',
    '1 ',
    'inf',
    'nan',
    '1e4000',
    '0.1',
  ];
  for (const a of texts) for (const b of texts) expect([a, b, add(a, b)]).toEqual([a, b, addInBigInts(a, b)]);
});

test('a counter of prices stays on the quick way', () => {
  const [total, price, text] = [new QuickFloat(), new QuickFloat(), new Uint8Array(40).fill(0x30)];
  let length = 1;
  for (let step = 0; step < 500; step++) {
    expect(price.read(...whole('19.99')) && total.read(text, 0, length) && total.add(price)).toBe(true);
    length = total.write(text, 0);
  }
  expect(Number(Buffer.from(text.subarray(0, length)).toString())).toBeCloseTo(9995, 9);
});
