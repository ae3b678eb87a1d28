/** Takes the DUMP payload of a module's value apart into its items, and puts one together. */
import { moduleId } from '../../../src/persistence/rdb/module-data.ts';
import { ModuleWriter } from '../../../src/persistence/rdb/module-items.ts';
import { RdbReader } from '../../../src/persistence/rdb/rdb-reader.ts';
import { RdbWriter } from '../../../src/persistence/rdb/rdb-writer.ts';

/** An integer, a double, or a string. */
export type Item = bigint | number | Buffer;

export function itemsOf(payload: Buffer): { id: bigint; items: Item[] } {
  const reader = new RdbReader(payload, 1, payload.length - 11);
  const id = reader.count64();
  const items: Item[] = [];
  for (let mark = reader.byte(); mark !== 0; mark = reader.byte()) {
    items.push(mark === 2 ? reader.count64() : mark === 4 ? reader.double() : Buffer.from(reader.string()));
  }
  return { id, items };
}

/** Returns a payload without a checksum. */
export function payloadOf(id: bigint | readonly [name: string, version: number], items: readonly Item[]): Buffer {
  const rdb = new RdbWriter();
  const writer = new ModuleWriter(rdb);
  rdb.byte(7);
  rdb.count64(typeof id === 'bigint' ? id : moduleId(...id));
  for (const item of items) {
    if (typeof item === 'bigint') writer.unsigned64(item);
    else if (typeof item === 'number') writer.double(item);
    else writer.blob(item, 0, item.length);
  }
  return Buffer.concat([rdb.view(), Buffer.from([0, 10, 0]), Buffer.alloc(8)]);
}

/** Returns the bytes of a bulk reply in Latin-1. */
export function bulkOf(reply: string): Buffer {
  return Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1');
}
