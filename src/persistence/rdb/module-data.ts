/**
 * What modules of redis-server leave in RDB files. A module's id holds the nine letters of its name, 6 bits each, and 10 bits of a
 * version. Its data, that of a key or beside all keys, is a sequence of values, each behind a number that tells its kind, and ends
 * with 0.
 */
import type { RdbScanner } from './rdb-scanner.ts';
import type { ShapePart } from './value-shapes.ts';

/** The numbers before values of modules. */
export const numberMark = 2;
export const doubleMark = 4;
export const stringMark = 5;
/** The size of an id: the mark of a long number, and the number. */
export const moduleIdBytes = 9;

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const shapes: readonly (readonly ShapePart[])[] = [[], ['count'], ['count'], [4], [8], ['string']];
/** The size of the number with which data beside the keys begins, and a count of 0 with the end mark. */
const whenBytes = 2;
const emptyCount = Uint8Array.of(numberMark, 0, 0);

export function readModuleId(scanner: RdbScanner): bigint {
  return scanner.decode(scanner.copy(['count']), (reader) => reader.count64());
}

export function moduleId(name: string, version: number): bigint {
  return ([...name].reduce((id, letter) => (id << 6n) | BigInt(letters.indexOf(letter)), 0n) << 10n) | BigInt(version);
}

export function moduleVersion(id: bigint): number {
  return Number(id & 1023n);
}

export function moduleName(id: bigint): string {
  return Array.from({ length: 9 }, (_, i) => letters[Number((id >> BigInt(58 - i * 6)) & 63n)]).join('');
}

/**
 * Reads past what modules have attached to a key, and returns their names for it. Each has four letters, which stand with a version in
 * four bytes, in the upper three of them.
 */
export function skipKeyMetadata(scanner: RdbScanner): string[] {
  return Array.from({ length: scanner.count() }, () => {
    const id = Buffer.from(scanner.copy([4])).readUInt32LE() >>> 8;
    skipModuleData(scanner);
    return Array.from({ length: 4 }, (_, i) => letters[(id >>> (18 - i * 6)) & 63]).join('');
  });
}

/**
 * Reads past a module's data beside the keys, and returns whether there is any. It begins with a number that says where in the file it stands. Some
 * modules write that also when they have nothing to keep, alone or with a count of 0.
 */
export function skipAuxiliaryData(scanner: RdbScanner): boolean {
  const start = scanner.window.offset;
  skipModuleData(scanner);
  const length = scanner.window.offset - start;
  if (length > emptyCount.length + whenBytes) return true;
  const data = Buffer.alloc(length);
  scanner.window.copyPassed(start, data, 0);
  return length > whenBytes + 1 && !data.subarray(whenBytes).equals(emptyCount);
}

export function skipModuleData(scanner: RdbScanner): void {
  for (let kind = scanner.count(); kind !== 0; kind = scanner.count()) {
    const shape = shapes[kind];
    if (shape === undefined) throw scanner.malformed('the data of a module has a form that is not known');
    scanner.skip(shape);
  }
}
