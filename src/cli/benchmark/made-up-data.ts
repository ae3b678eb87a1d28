/** Keys with the types and sizes of a profile's sample, and none of its names or values. */
import type { Random } from '../../base/random.ts';
import type { Command } from '../../benchmark/loads.ts';
import type { KeyType, Profile, Shape } from './profile.ts';

export interface Key extends Shape {
  readonly name: string;
  readonly elementBytes: number;
}

export const expirySeconds = 86_400;
/** Every server holds a copy of the data, and has to be filled within seconds. */
const limits = { keyCount: 100_000, dataBytes: 64 * 2 ** 20, keyBytes: 2 ** 20, elementCount: 10_000, nameBytes: 1024 };
const elementOverheadBytes = 100;
const assumed = { nameBytes: 20, elementCount: 10, elementBytes: 100, expires: false };
const assumedKeyCount = 10;

export class MadeUpData {
  /** How the data differs from the server's. */
  readonly notes = new Set<string>();
  readonly #keys = new Map<KeyType, Key[]>();

  /** Makes keys of the `types` only. */
  constructor({ shapes, keyCount }: Profile, types: ReadonlySet<KeyType>) {
    for (const type of types) {
      const sampled = shapes.filter((shape) => shape.type === type);
      // A server that refuses TYPE, or STRLEN and its like, has keys and gives no sample.
      const estimate = shapes.length === 0 ? keyCount / types.size : (keyCount * sampled.length) / shapes.length;
      const wanted = Math.ceil(estimate) || assumedKeyCount;
      const keys: Key[] = [];
      let bytes = 0;
      while (keys.length < Math.min(wanted, limits.keyCount / types.size) && bytes < limits.dataBytes / types.size) {
        const key = this.#keyLike(type, keys.length, sampled[keys.length % sampled.length]);
        bytes += key.name.length + key.elementCount * (key.elementBytes + elementOverheadBytes);
        keys.push(key);
      }
      if (keys.length < wanted) this.notes.add(`It uses ${keys.length} ${type} keys in the place of about ${wanted}.`);
      this.#keys.set(type, keys);
    }
  }

  fill(): Command[] {
    return [...this.#keys.values()]
      .flat()
      .flatMap((key) => [...creationOf(key), ...(key.expires ? [['EXPIRE', key.name, expirySeconds]] : [])]);
  }

  draw(type: KeyType, random: Random): Key {
    const keys = this.#keys.get(type)!;
    return keys[random.below(keys.length)]!;
  }

  #keyLike(type: KeyType, index: number, sampled: Shape | undefined): Key {
    if (sampled?.elementBytes === undefined) {
      this.notes.add(`The sample tells no size of ${type} values, so it assumes ${assumed.elementBytes} bytes.`);
    }
    const shape = sampled ?? assumed;
    const elementBytes = Math.min(shape.elementBytes ?? assumed.elementBytes, limits.keyBytes);
    const elementCount = Math.min(shape.elementCount, limits.elementCount, Math.floor(limits.keyBytes / elementBytes));
    if (elementCount < shape.elementCount || elementBytes < (shape.elementBytes ?? 0)) {
      this.notes.add(`Large keys are cut to 1 MB and ${limits.elementCount} elements.`);
    }
    const name = `${type}:${index}:`.padEnd(Math.min(shape.nameBytes, limits.nameBytes), 'k');
    return { ...shape, type, name, elementCount, elementBytes };
  }
}

export function valueOf({ type, elementBytes }: Key): string {
  // The size of a hash's element includes its field's name.
  return 'v'.repeat(type === 'hash' ? Math.max(1, elementBytes - 4) : elementBytes);
}

/** Returns the name of a hash's field, or a member of a set or sorted set. */
export function memberOf({ type, elementBytes }: Key, index: number): string {
  return type === 'hash' ? `f${index}` : `m${index}`.padEnd(elementBytes, 'm');
}

function creationOf(key: Key): Command[] {
  const { name, type, elementCount } = key;
  const [value, indexes] = [valueOf(key), Array.from({ length: elementCount }, (_, i) => i)];
  switch (type) {
    case 'string':
      return [['SET', name, value]];
    case 'hash':
      return [['HSET', name, ...indexes.flatMap((i) => [memberOf(key, i), value])]];
    case 'list':
      return [['RPUSH', name, ...indexes.map(() => value)]];
    case 'set':
      return [['SADD', name, ...indexes.map((i) => memberOf(key, i))]];
    case 'zset':
      return [['ZADD', name, ...indexes.flatMap((i) => [i, memberOf(key, i)])]];
    case 'stream':
      return indexes.map(() => ['XADD', name, '*', 'f', value]);
  }
}
