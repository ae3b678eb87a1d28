/**
 * A node without threads whose shards are maps: starts from a disk as the door and the shards do
 * together, and answers what it has loaded.
 */
import { keySlot } from '../../../src/base/crc16.ts';
import type { Effects } from '../../../src/effects/effects.ts';
import { type BatchCut, highestBatchId } from '../../../src/persistence/batch-cut.ts';
import { surveyShard } from '../../../src/persistence/batch-survey.ts';
import type { Files } from '../../../src/persistence/files.ts';
import { runBlocking } from '../../../src/persistence/file-job.ts';
import { beginGeneration, commitGeneration, createShardLog } from '../../../src/persistence/generation.ts';
import type { LogTarget } from '../../../src/persistence/generation.ts';
import { checkShard, keepsCount, loadShard, openForeign } from '../../../src/persistence/recovery.ts';
import { ChunkReader, ChunkWriter, slackBytes } from '../../../src/persistence/load-chunk.ts';
import type { Effect, LogReport, ReplayTarget } from '../../../src/persistence/recovery.ts';
import type { OwnPlan, RecoveryPlan } from '../../../src/persistence/recovery-plan.ts';
import { appendFilename, root } from './log-rig.ts';
import { cutIncomplete, dropTornEnd, planRecovery, repairLog } from './blocking-jobs.ts';

/** Keys of one shard: `'<db> <key>'` to value. */
export class ModelShard implements ReplayTarget {
  keys = new Map<string, string>();
  /** The effects of FUNCTION that have come to this shard. */
  readonly functionChanges: string[] = [];

  put(): void {
    throw new Error('the model writes no base in RDB format');
  }

  apply({ db, bytes, index, argc }: Effect): void {
    this.perform(db, wordsOf(bytes, index, argc));
  }

  changeFunctions({ bytes, index, argc }: Effect): void {
    this.functionChanges.push(wordsOf(bytes, index, argc).join(' '));
  }

  /** Single-key effects, and what redis-server writes of the commands used in tests. */
  perform(db: number, [name, key, value]: readonly string[]): void {
    const known = this.keys.get(`${db} ${key}`);
    if (name === 'SET') this.keys.set(`${db} ${key}`, value!);
    else if (name === 'APPEND') this.keys.set(`${db} ${key}`, `${known ?? ''}${value}`);
    else if (name === 'DEL') this.keys.delete(`${db} ${key}`);
    else throw new Error(`the model does not know ${name}`);
  }

  flush(db: number, modulus: number, residue: number): void {
    for (const key of this.keys.keys()) {
      if ((db < 0 || key.startsWith(`${db} `)) && slotOfEntry(key) % modulus === residue) this.keys.delete(key);
    }
  }

  swap(first: number, second: number, modulus: number, residue: number): void {
    const swapped = new Map<string, string>();
    for (const [entry, value] of this.keys) {
      const [db, key] = [Number(entry.split(' ')[0]), entry.slice(entry.indexOf(' ') + 1)];
      const other = db === first ? second : db === second ? first : db;
      swapped.set(slotOfEntry(entry) % modulus === residue ? `${other} ${key}` : entry, value);
    }
    this.keys = swapped;
  }

  /** Writes all keys, as a base holds them. */
  emit(effects: Effects): void {
    for (const [entry, value] of this.keys) {
      effects.command(Number(entry.split(' ')[0]), 'SET', 2);
      effects.text(entry.slice(entry.indexOf(' ') + 1));
      effects.text(value);
    }
  }
}

export interface ModelNode {
  readonly plan: RecoveryPlan;
  readonly shards: readonly ModelShard[];
  /** The places where the shards' logs go on. */
  readonly targets: readonly LogTarget[];
  readonly highestId: number;
  readonly cut?: BatchCut | undefined;
}

/** All that happens between the start of the process and the first client. */
export function startNode(files: Files, shardCount: number, loadTruncated = true, loadIncomplete = false): ModelNode {
  const plan = planRecovery(files, { root, appendFilename, shardCount, loadTruncated, loadIncomplete });
  const shards = Array.from({ length: shardCount }, () => new ModelShard());
  if (plan.kind === 'own') return startOwn(files, plan, shards);
  if (plan.kind === 'foreign') {
    const stream = openForeign(files, plan);
    while (stream.next()) {
      const words = Array.from({ length: stream.argc }, (_, i) => stream.argument(i));
      shards[slotOf(words[1]!) % shardCount]!.perform(stream.db, words);
    }
    stream.close();
  }
  const targets = writeGeneration(files, shards, 0, plan.kind === 'foreign' ? plan.obsolete : []);
  return { plan, shards, targets, highestId: 0 };
}

/** All keys of all shards. */
export function allKeys(node: { readonly shards: readonly ModelShard[] }): Record<string, string> {
  return Object.fromEntries(node.shards.flatMap((shard) => [...shard.keys]).toSorted());
}

export function slotOf(key: string): number {
  const bytes = Buffer.from(key);
  return keySlot(bytes, 0, bytes.length);
}

function startOwn(files: Files, plan: OwnPlan, shards: readonly ModelShard[]): ModelNode {
  for (const hole of shards.flatMap((_, shard) => checkShard(files, plan, shard))) dropTornEnd(files, root, hole);
  const surveys = shards.flatMap((_, shard) => surveyShard(files, plan, shard));
  const cut = cutIncomplete(files, plan, surveys);
  const reports = plan.logs.map((_, log) => loadLog(files, plan, log, shards));
  for (const { torn } of reports) if (torn !== undefined) dropTornEnd(files, root, torn);
  const highestId = highestBatchId(plan, surveys, cut);
  const targets = keepsCount(plan) ? reports.map((report) => repairLog(files, plan, report)!) : writeGeneration(files, shards, highestId);
  return { plan, shards, targets, highestId, cut };
}

const chunkMemory = new SharedArrayBuffer(2 * slackBytes);

function loadLog(files: Files, plan: OwnPlan, log: number, shards: readonly ModelShard[]): LogReport {
  if (keepsCount(plan)) return loadShard(files, plan, log, shards[log]!, () => 1);
  const writer = new ChunkWriter(shards.length);
  writer.begin(chunkMemory);
  const report = loadShard(files, plan, log, writer, () => 1);
  const { memory, sections } = writer.end();
  for (const [shard, first] of sections[0]!.firsts.entries()) {
    for (const chunk = new ChunkReader(memory, first); chunk.next !== 0;) chunk.step(shards[shard]!, { add: () => undefined, run: () => undefined });
  }
  return report;
}

export function writeGeneration(
  files: Files, shards: readonly ModelShard[], foldedId: number, obsolete: readonly string[] = [],
): LogTarget[] {
  const generation = runBlocking(files, beginGeneration(files, root));
  const targets = shards.map((model, shard) =>
    createShardLog(files, { root, generation, shard, appendFilename }, foldedId, (effects) => model.emit(effects)));
  runBlocking(files, commitGeneration(files, root, generation, shards.length, obsolete));
  return targets;
}

function slotOfEntry(entry: string): number {
  return slotOf(entry.slice(entry.indexOf(' ') + 1));
}

function wordsOf(bytes: Uint8Array, index: Int32Array, argc: number): string[] {
  return Array.from({ length: argc }, (_, i) => Buffer.from(bytes.slice(index[i * 2]!, index[i * 2]! + index[i * 2 + 1]!)).toString());
}
