/**
 * Sends replicas the whole data set as an RDB file, in the way that they understand. All of them get the bytes of the same
 * snapshot, at the pace of the slowest.
 */
import { createReadStream } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { syncWaitingBytesMax } from '../../base/capacities.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { randomHexId } from '../../base/random-hex.ts';
import { RdbWriter } from '../../persistence/rdb/rdb-writer.ts';
import { withheldFact } from '../../persistence/rdb/saved-settings.ts';
import type { Host } from '../host.ts';
import type { Replica, SendingHost } from './replica.ts';
import type { PlaceSource } from './saved-place.ts';

/** The data set of one moment. */
export interface DataSet {
  /** The id of the history, and the offset of the moment in its stream. */
  readonly id: string;
  readonly offset: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

type Surroundings = Pick<Host, 'config' | 'logger' | 'persistence' | 'pool'>;

const lookMs = 1;

const libraryOpcode = 245;

/** Takes the data of one moment, from which on the stream is kept for `replicas`. */
export async function takeDataSet(host: Surroundings, source: PlaceSource, replicas: readonly Replica[]): Promise<DataSet> {
  const { config, logger, persistence: { snapshots }, pool } = host;
  const { wantsNoData, wantsFunctions, isValkey } = replicas[0]!;
  const libraries = wantsFunctions ? pool.control.scripts.functions.sources() : [];
  const form = {
    dialect: isValkey ? 'valkey' : 'redis', omitsSettings: replicas.some(({ mayListUsers }) => !mayListUsers),
    maySkipCompression: config.values['repl-diskless-sync'] && replicas.every((replica) => replica.takesUncompressed),
  } as const;
  const withholds = form.omitsSettings && !wantsNoData && snapshots.savedSettings() !== '';
  const facts = withholds ? { [withheldFact]: 'settings' } : {};
  if (withholds && replicas.some(({ wantsDataOnly }) => wantsDataOnly)) {
    logger.warning('A client fetches a snapshot without the users and settings, since its user lacks +acl|list');
  }
  // The thread is started first, since commands that write would otherwise have to wait for it.
  if (!wantsNoData) await snapshots.prepare();
  let offset = 0;
  const hold = (position: number): void => {
    offset = position;
    for (const replica of replicas) replica.position = position;
  };
  const bytes = await source.atMoment(
    hold,
    (db) => (wantsNoData ? dataSetWithoutKeys(libraries) : snapshots.stream({ aux: { 'repl-stream-db': String(db), ...facts }, ...form })),
  );
  return { id: source.history.id, offset, bytes };
}

/** An RDB file without keys, which holds the texts of these libraries. */
async function* dataSetWithoutKeys(libraries: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
  const writer = new RdbWriter();
  for (const library of libraries) {
    writer.byte(libraryOpcode);
    writer.blob(library, 0, library.length);
  }
  yield Buffer.concat([Buffer.from('REDIS0010'), writer.view(), Buffer.from(`\xff${'\0'.repeat(8)}`, 'latin1')]);
}

/**
 * Sends the data set to `replicas`, which all take it in the same way. Resolves when each of them has been given everything, or
 * has gone. Rejects if the data set is lost on the way. Resolves with `loading` if replicas have to say that they are ready before they are
 * sent more, and with `online` if they were told the length, so that the stream can follow at once.
 */
export async function sendDataSet(host: SendingHost, replicas: readonly Replica[], { id, offset, bytes }: DataSet): Promise<'loading' | 'online'> {
  for (const replica of replicas) if (replica.usesPsync) push(host, replica, `+FULLRESYNC ${id} ${offset}\r\n`);
  if (!host.config.values['repl-diskless-sync'] || replicas.some(({ knowsEndMark }) => !knowsEndMark)) {
    await sendMeasured(host, replicas, bytes);
    return 'online';
  }
  const mark = randomHexId();
  await send(host, replicas, `$EOF:${mark}\r\n`, bytes);
  for (const replica of replicas) push(host, replica, mark);
  return 'loading';
}

/** Writes the data set to a file first, to know its length. */
async function sendMeasured(host: SendingHost, replicas: readonly Replica[], bytes: AsyncIterable<Uint8Array>): Promise<void> {
  const path = resolve(host.config.values.dir, `temp-${process.pid}.${replicas[0]!.session.id}.rdb`);
  try {
    const file = await fileSystem().open(path, 'w', 0o600);
    try {
      await file.writeFile(bytes);
    } finally {
      await file.close();
    }
    await send(host, replicas, `$${(await fileSystem().stat(path)).size}\r\n`, createReadStream(path) as AsyncIterable<Buffer>);
  } finally {
    await fileSystem().rm(path, { force: true });
  }
}

async function send(host: SendingHost, replicas: readonly Replica[], head: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
  const pace = new Pace(host);
  for (const replica of replicas) {
    replica.state = 'send_bulk';
    push(host, replica, head);
  }
  for await (const piece of bytes) {
    const left = replicas.filter(isOpen);
    if (left.length === 0) return;
    for (const replica of left) push(host, replica, piece);
    while (left.some((replica) => pace.isBehind(replica))) await delay(lookMs);
  }
}

/**
 * Tells which replicas still have to take what was sent before. A replica that takes nothing for repl-timeout would hold up the
 * others, so it is closed.
 */
class Pace {
  readonly #host: SendingHost;
  readonly #seen = new Map<Replica, { readonly backlogBytes: number; readonly atMs: number }>();

  constructor(host: SendingHost) {
    this.#host = host;
  }

  isBehind(replica: Replica): boolean {
    const { clock, config: { values }, logger, door } = this.#host;
    const { output } = replica.session.connection;
    if (!isOpen(replica) || output.pendingBytes <= syncWaitingBytesMax) {
      this.#seen.delete(replica);
      return false;
    }
    const { backlogBytes } = output;
    const atMs = clock.now();
    const seen = this.#seen.get(replica);
    if (seen?.backlogBytes !== backlogBytes) {
      this.#seen.set(replica, { backlogBytes, atMs });
    } else if (atMs - seen.atMs > values['repl-timeout'] * 1000) {
      logger.warning(`Disconnecting timedout replica (full sync): ${replica.name}`);
      door.closeNow(replica.session);
    }
    return true;
  }
}

function isOpen({ session }: Replica): boolean {
  return !session.connection.isClosed;
}

function push({ door, stats }: SendingHost, replica: Replica, bytes: string | Uint8Array): void {
  if (!isOpen(replica)) return;
  stats.add(Counter.replicationBytesOut, bytes.length);
  door.push(replica.session, typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes);
}
