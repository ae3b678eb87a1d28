/**
 * Makes values like those of a web application's cache: answers of an API in JSON, and fragments of pages in HTML. Each is a list of records
 * of one of 16 kinds. Names and markup are fixed for a kind. Ids, numbers and times are random, and texts have words from a vocabulary of
 * 5,000, whose frequency is inverse to their rank, as in natural text.
 */
import type { Random } from '../../src/base/random.ts';

const kindCount = 16;
const syllables = [...'bcdfghklmnprstvw'].flatMap((consonant) => [...'aeiou'].map((vowel) => consonant + vowel));
const vocabulary = Array.from({ length: 5000 }, (_, rank) => wordOf(rank));

/** Returns JSON or HTML of `bytes` and up to one record more, which is about 300 bytes. */
export function webValue(random: Random, bytes: number): string {
  return random.below(2) === 0 ? jsonValue(random, bytes) : `<ul class="list">\n${recordsOf(random, bytes, htmlRecord).join('\n')}\n</ul>`;
}

export function jsonValue(random: Random, bytes: number): string {
  return `{"data":[${recordsOf(random, bytes, jsonRecord).join(',')}]}`;
}

export function randomValue(random: Random, bytes: number): Buffer {
  const words = new Uint32Array(Math.ceil(bytes / 4));
  for (let i = 0; i < words.length; i++) words[i] = random.uint32();
  return Buffer.from(words.buffer, 0, bytes);
}

function recordsOf(random: Random, bytes: number, make: (random: Random, names: readonly string[]) => string): string[] {
  const first = 1000 + random.below(kindCount) * 4;
  const names = vocabulary.slice(first, first + 4);
  const records: string[] = [];
  for (let left = bytes; left > 0; left -= records.at(-1)!.length) records.push(make(random, names));
  return records;
}

function jsonRecord(random: Random, [kind, owner, amount, flag]: readonly string[]): string {
  return JSON.stringify({
    id: idOf(random), type: kind, title: textOf(random, 3), description: textOf(random, 4 + random.below(16)),
    [owner!]: { id: random.below(1e6), display_name: textOf(random, 2) },
    [`total_${amount}`]: random.below(1e5), [`is_${flag}`]: random.below(4) === 0, created_at: timeOf(random), deleted_at: null,
  });
}

function htmlRecord(random: Random, [kind, owner, amount]: readonly string[]): string {
  return `<li class="card ${kind}" data-id="${idOf(random)}">
  <h3 class="${kind}__title"><a href="/${owner}/${random.below(1e6)}">${textOf(random, 3)}</a></h3>
  <p class="text-muted">${textOf(random, 4 + random.below(24))}</p>
  <time datetime="${timeOf(random)}"></time><span class="badge ${amount}">${random.below(1000)}</span>
</li>`;
}

function textOf(random: Random, length: number): string {
  return Array.from({ length }, () => vocabulary[Math.floor(vocabulary.length ** random.float())]).join(' ');
}

function idOf(random: Random): string {
  return random.uint32().toString(16) + random.uint32().toString(16);
}

function timeOf(random: Random): string {
  return new Date((1.7e9 + random.below(3e7)) * 1000).toISOString();
}

/** Frequent words are short. */
function wordOf(rank: number): string {
  const hash = Math.imul(rank + 1, 0x9e3779b1) >>> 0;
  const length = 1 + Math.floor(Math.log10(rank + 1));
  return Array.from({ length }, (_, i) => syllables[Math.floor(hash / syllables.length ** i) % syllables.length]).join('');
}
