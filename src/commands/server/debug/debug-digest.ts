/** DEBUG DIGEST and DIGEST-VALUE: the same data gives the same digits here and in redis-server. */
import { copyOf } from '../../../base/copy-bytes.ts';
import { DatasetDigest, Sha1Digest } from '../../../base/sha1-digest.ts';
import { isCompressed, isOnDisk, keyLength, keyOffset } from '../../../keyspace/entry.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { hasFlatForm } from '../../../keyspace/value-view.ts';
import { comeBack, goCold } from '../../../persistence/cold-values.ts';
import { compressValue } from '../../../persistence/compress-value.ts';
import { AddressList } from '../../../structures/address-list.ts';
import { scanEnd } from '../../../structures/scan-end.ts';
import { withValue } from '../../call/with-value.ts';
import { shardPart } from './debug-row.ts';
import { addValue } from './value-digest.ts';

const noDigest = '0'.repeat(40);

/** Digests the whole data set. Keys whose time is over count while they are there, as in Redis. */
export const digest = shardPart('digest', [2, 2], (call) => {
  const dataset = new DatasetDigest();
  for (const keyspace of call.heldKeyspaces()) {
    for (let db = 0; db < keyspace.databaseCount; db++) {
      eachEntry(keyspace, db, (entry) => dataset.add(db, addValue(new Sha1Digest().mix(keyBytes(keyspace, entry)), keyspace, entry)));
    }
  }
  call.reply.simple(dataset.hex());
});

export const digestValue = shardPart('digest-value', [2, Number.POSITIVE_INFINITY], (call) => {
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) {
    const keyspace = call.keyspaceOf(i);
    const entry = withValue(call, i, keyspace.find(call.db, call.slotOf(i), call.bytes, call.offset(i), call.length(i)));
    call.reply.simple(entry === 0 ? noDigest : addValue(new Sha1Digest(), keyspace, entry).hex());
  }
});

function eachEntry(keyspace: Keyspace, db: number, visit: (entry: number) => void): void {
  const found = new AddressList();
  for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
    for (let position = 0; position < scanEnd;) {
      found.clear();
      position = keyspace.scanSlot(db, slot, position, found);
      for (let i = 0; i < found.length; i++) visitValue(keyspace, { db, slot, entry: found.at(i) }, visit);
    }
  }
}

/** Shows `visit` an entry with its value, which is then as cold as it was. */
function visitValue(keyspace: Keyspace, { db, slot, entry }: { db: number; slot: number; entry: number }, visit: (entry: number) => void): void {
  const [wasOnDisk, wasCompressed] = [isOnDisk(keyspace.arena, entry), isCompressed(keyspace.arena, entry)];
  if (wasCompressed && hasFlatForm(keyspace, entry)) return visit(entry);
  const usesDictionary = wasCompressed && keyspace.compressed.hasDictionary(entry);
  const warm = comeBack(keyspace, db, slot, entry);
  visit(warm);
  if (wasOnDisk) goCold(keyspace, db, slot, warm);
  if (wasCompressed) compressValue(keyspace, db, slot, warm, { usesDictionary });
  return undefined;
}

function keyBytes({ arena }: Keyspace, entry: number): Uint8Array {
  const start = keyOffset(arena, entry);
  return copyOf(arena.u8, start, start + keyLength(arena, entry));
}
