/**
 * Sends the keys of a source's snapshot to the target while it arrives. The reader of RDB files cannot wait, so it stays some way behind the last
 * byte. If a value reaches further than that, the file is read again once it is whole.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FileWindow } from '../../persistence/file-window.ts';
import { diskFiles } from '../../persistence/files.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { LeftOut } from '../../persistence/rdb/left-out.ts';
import { PlainString } from '../../persistence/rdb/plain-string.ts';
import { RdbFile, type RdbKey, type RdbKeyName } from '../../persistence/rdb/rdb-file.ts';
import { CommandError } from '../usage.ts';
import type { ReplicaFeed } from './replica-feed.ts';
import { longBytes } from './resp-reader.ts';
import { inPieces, type LongPayload, type Spool } from './spool.ts';
import type { TargetWriter } from './target-writer.ts';

export interface LoadParts {
  readonly writer: TargetWriter;
  /** Returns the target's database for one of the source; undefined if that is left out. */
  readonly targetOf: (db: number) => number | undefined;
  readonly onKey: () => void;
}

const leadBytes = 2 ** 21;
const checkedKeysPerTurn = 10_000;

/** A window that leaves a long value in the file. The buffer for its copy is never touched there, and so takes no memory. */
class SpoolWindow extends FileWindow {
  /** Whether what is copied next is a value. */
  isAtValue = false;
  /** Where the last value stands in the file and in its payload, if it was left. */
  left: { readonly from: number; readonly to: number; readonly at: number } | undefined;

  constructor(spool: Spool, name: string) {
    super({ ...diskFiles, open: () => spool.file, sizeBytes: () => Number.MAX_SAFE_INTEGER }, name);
  }

  override copyPassed(from: number, target: Uint8Array, targetAt: number): void {
    if (this.isAtValue && targetAt === 1 && target.length >= longBytes) this.left = { from, to: this.offset, at: targetAt };
    else super.copyPassed(from, target, targetAt);
  }
}

/** Resolves with the file, which has told its functions and indexes by then. `name` is the source's. Throws CommandError. */
export async function loadSnapshot(feed: ReplicaFeed, name: string, parts: LoadParts): Promise<RdbFile> {
  const sent = { offset: 0 };
  for (;;) {
    const window = new SpoolWindow(feed.snapshot, `the snapshot of ${name}`);
    const file = new RdbFile(window, 'primary', new LeftOut(true));
    try {
      await sendKeys(feed, window, file, parts, sent);
    } catch (error) {
      if (!(error instanceof PersistenceError)) throw error;
      if (feed.isSnapshotWhole) throw new CommandError(error.message, { cause: error });
      await feed.untilSnapshotHas(Infinity);
      continue;
    }
    const [lacking] = file.leftOut.keys;
    if (lacking !== undefined) throw new CommandError(`${name} has ${lacking[1]} keys with ${lacking[0]}, which Tessera cannot read; all other keys are copied`);
    return file;
  }
}

/** Waits for the whole snapshot, and reads it through. Throws CommandError or StartOver. */
export async function checkSnapshot(feed: ReplicaFeed, name: string): Promise<void> {
  await feed.untilSnapshotHas(Infinity);
  const window = new SpoolWindow(feed.snapshot, `the snapshot of ${name}`);
  const file = new RdbFile(window, 'primary', new LeftOut(true));
  let count = 0;
  try {
    while (file.next(() => window.isAtValue = ++count % checkedKeysPerTurn === 0, false) !== undefined) await nextTurn();
  } catch (error) {
    throw error instanceof PersistenceError ? new CommandError(error.message, { cause: error }) : error;
  }
}

/** `sent.offset` is the end of the last key that has been sent. */
async function sendKeys(feed: ReplicaFeed, window: SpoolWindow, file: RdbFile, { writer, targetOf, onKey }: LoadParts, sent: { offset: number }): Promise<void> {
  const plain = new PlainString();
  const isWanted = ({ db }: RdbKeyName): boolean => window.isAtValue = targetOf(db) !== undefined && window.offset > sent.offset;
  for (let db = targetOf(0); ;) {
    if (file.nextPlain(plain)) {
      if (db === undefined || window.offset <= sent.offset) continue;
      writer.setString(db, plain, Number(plain.expiresAt));
    } else {
      if (!feed.isSnapshotWhole && feed.snapshot.sizeBytes < window.offset + leadBytes) await feed.untilSnapshotHas(window.offset + 2 * leadBytes);
      [window.isAtValue, window.left] = [false, undefined];
      const key = file.next(isWanted, false);
      if (key === undefined) return;
      db = targetOf(key.db)!;
      const sending = send(writer, db, key, longPayloadOf(feed.snapshot, window, key));
      if (sending !== undefined) await sending;
    }
    sent.offset = window.offset;
    onKey();
    if (writer.isFull) await writer.room();
  }
}

function send(writer: TargetWriter, db: number, { key, expiresAt, payload, isBlessed }: RdbKey, long: LongPayload | undefined): Promise<void> | undefined {
  const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
  const bless = (): void => (isBlessed ? writer.bless(db, name) : undefined);
  if (long !== undefined) return writer.restoreLong(db, name, String(expiresAt), long).then(bless);
  writer.restore(db, { key, expiresAt, payload }, ['REPLACE']);
  bless();
  return undefined;
}

function longPayloadOf(spool: Spool, { left }: SpoolWindow, { payload }: RdbKey): LongPayload | undefined {
  if (payload.length < longBytes) return undefined;
  if (left === undefined) return inPieces(payload);
  return {
    byteLength: payload.length,
    *pieces() {
      yield payload.subarray(0, left.at);
      yield* spool.pieces(left.from, left.to);
      yield payload.subarray(left.at + left.to - left.from);
    },
  };
}
