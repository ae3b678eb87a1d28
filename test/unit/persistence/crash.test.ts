import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { ChangedKey } from '../../../src/effects/changed-key.ts';
import type { Effects } from '../../../src/effects/effects.ts';
import { JointEffects } from '../../../src/effects/joint-effects.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import type { FsyncPolicyName } from '../../../src/effects/log-control.ts';
import { sized } from '../../support/long-run.ts';
import { crashes, FaultyFiles } from './faulty-files.ts';
import { appendFilename, LogRig, root } from './log-rig.ts';
import { allKeys, slotOf, startNode } from './model-node.ts';
import { addIncrement } from './blocking-jobs.ts';

/** A write that has been executed: its keys, one a participant, and what its reply waits for. */
interface Write {
  readonly keys: readonly string[];
  readonly waits: readonly { readonly shard: number; readonly position: number }[];
}

/** Ids of batches as the door gives them, and a number for keys that is never given again. */
interface Numbering {
  next: number;
  serial: number;
}

const shardCount = 3;
const runs = Number(process.env['CRASH_RUNS'] ?? sized(4, 100));

/** A life of a node: what it served from the start, what was written, and what was acknowledged. */
interface Life {
  readonly files: FaultyFiles;
  readonly served: Record<string, string>;
  readonly writes: readonly Write[];
  readonly acknowledged: readonly Write[];
}

/** Runs a node under load that crashes somewhere. With `needsSync` a write counts as acknowledged once it is synced, as by WAITAOF. */
function runUntilCrash(random: Random, before: FaultyFiles, ids: Numbering, policy: FsyncPolicyName, needsSync: boolean): Life {
  const files = before.copy();
  files.faults = { shortWrites: random.below(2) === 0, crashAt: files.operationCount + 60 + random.below(250) };
  const writes: Write[] = [];
  let acknowledged: Write[] = [];
  let served: Record<string, string> = {};
  crashes(() => {
    const node = startNode(files, shardCount);
    ids.next = node.highestId + 1;
    served = allKeys(node);
    const rig = new LogRig(files, shardCount, policy, 256).withSlowSyncs();
    for (const [shard, { generation, sequence }] of node.targets.entries()) rig.logs[shard]!.withChecksums().switchFile(generation, sequence);
    for (;;) {
      writes.push(random.below(3) === 0 ? writeShared(rig, random, ids) : writeOne(rig, random, ids));
      if (random.below(4) === 0) rig.logWriter.round();
      while (rig.syncs.length > 0 && random.below(2) === 0) rig.stepSync(random.below(rig.syncs.length));
      if (random.below(8) === 0) rig.nowMs += 1000;
      if (random.below(12) === 0) beginRewrite(rig, random.below(shardCount));
      const kept = rig.logs.map((log) => (needsSync ? log.durable : log.consumed));
      const isKept = ({ waits }: Write): boolean => waits.every(({ shard, position }) => ((kept[shard]! - position) | 0) >= 0);
      const horizon = writes.findIndex((write) => write.keys.length > 1 && !isKept(write));
      acknowledged = writes.slice(0, horizon < 0 ? undefined : horizon).filter(isKept);
    }
  });
  return { files, served, writes, acknowledged };
}

function beginRewrite({ files, logs }: LogRig, shard: number): void {
  logs[shard]!.switchFile(1, addIncrement(files, { root, generation: 1, shard, appendFilename }, false).increment.sequence);
}

function writeOne(rig: LogRig, random: Random, ids: Numbering): Write {
  const shard = random.below(shardCount);
  const key = keyOf(shard, `one-${ids.serial++}`);
  set(rig.writers[shard]!, key, random);
  return { keys: [key], waits: [{ shard, position: rig.writers[shard]!.publish() }] };
}

function writeShared(rig: LogRig, random: Random, ids: Numbering): Write {
  const left = random.below(shardCount);
  const shards = [0, 1, 2].filter((shard) => shard !== left || random.below(2) === 0);
  const id = ids.next++;
  ids.serial++;
  const joint = new JointEffects(rig.writers);
  const keys = shards.map((shard) => keyOf(shard, `shared-${ids.serial}`));
  joint.begin(id, [0, 1, 2]);
  for (const key of keys) set(joint, key, random);
  const named = [0, 1, 2].filter((shard) => !rig.logs[shard]!.isSaved);
  joint.end();
  for (const writer of rig.writers) writer.publish();
  return { keys, waits: named.map((shard) => ({ shard, position: rig.writers[shard]!.position })) };
}

function set(effects: Effects, key: string, random: Random): void {
  effects.change(KeyEvent.set, new ChangedKey().at(0, slotOf(key), Buffer.from(key), 0, key.length));
  effects.command(0, 'SET', 2);
  effects.text(key);
  effects.text('v'.repeat(random.below(60)));
}

/** `name` with a hash tag that puts it on `shard`. */
function keyOf(shard: number, name: string): string {
  for (let tag = 0; ; tag++) if (slotOf(`{${tag}}`) % shardCount === shard) return `{${tag}}${name}`;
}

/** Returns how much of a write is there after a restart. */
function presence(write: Write, found: Record<string, string>): 'all' | 'none' | 'half' {
  const count = write.keys.filter((key) => Object.hasOwn(found, `0 ${key}`)).length;
  return count === 0 ? 'none' : count === write.keys.length ? 'all' : 'half';
}

describe('a node that crashes anywhere, while its files are synced in any order and each loses its own end', () => {
  test.each([
    ['always', 'the power may fail', true], ['everysec', 'the power may fail', true],
    ['everysec', 'its process dies', false], ['no', 'its process dies', false],
  ] as const)('under %s, when %s, keeps what it acknowledged, leaves no gap and halves no transaction', (policy, _, mayPowerFail) => {
    const seed = Number(process.env['CRASH_SEED'] ?? 20_251_123);
    const problems: string[] = [];
    let acknowledgedCount = 0;
    for (let run = 0; run < runs; run++) {
      const random = new Random(seed + run);
      const ids = { next: 1, serial: 1 };
      let disk = new FaultyFiles(seed + run);
      disk.makeDirectory('/data');
      disk.settle();
      startNode(disk, shardCount);
      for (let life = 0; life < 3; life++) {
        const { files, served, writes, acknowledged } = runUntilCrash(random, disk, ids, policy, mayPowerFail);
        disk = files.afterCrash(random.uint32(), mayPowerFail && random.below(3) > 0);
        const found = allKeys(startNode(disk.copy(), shardCount));
        const states = writes.map((write) => presence(write, found));
        const replay = `CRASH_SEED=${seed + run} CRASH_RUNS=1`;
        if (Object.keys(served).some((key) => found[key] !== served[key])) problems.push(`${replay}: lost what had been served`);
        if (states.includes('half')) problems.push(`${replay}: half a transaction`);
        for (let shard = 0; shard < shardCount; shard++) {
          const own = states.filter((__, i) => writes[i]!.keys.some((key) => slotOf(key) % shardCount === shard));
          if (own.includes('none') && own.includes('all', own.indexOf('none'))) problems.push(`${replay}: a gap in shard ${shard}`);
        }
        if (acknowledged.some((write) => presence(write, found) !== 'all')) problems.push(`${replay}: lost an acknowledged write`);
        acknowledgedCount += acknowledged.length;
      }
    }
    expect(problems).toEqual([]);
    expect(acknowledgedCount).toBeGreaterThan(runs);
  });
});

test('a power loss takes nothing that was synced since a crash at the beginning of a compaction', () => {
  const before = new FaultyFiles(1);
  startNode(before, 1);
  for (let step = 1, hasCrashed = true; hasCrashed; step++) {
    const dying = before.settle().copy();
    dying.faults = { crashAt: dying.operationCount + step };
    hasCrashed = crashes(() => addIncrement(dying, { root, generation: 1, shard: 0, appendFilename }, false));
    const files = dying.afterCrash(step, false);
    const { generation, sequence } = startNode(files, 1).targets[0]!;
    const rig = new LogRig(files, 1, 'always', 256);
    rig.logs[0]!.switchFile(generation, sequence);
    set(rig.writers[0]!, 'synced', new Random(step));
    rig.writers[0]!.publish();
    rig.logWriter.round();
    for (let seed = 0; seed < 10; seed++) expect(Object.keys(allKeys(startNode(files.afterCrash(seed, true), 1))), `step ${step}`).toEqual(['0 synced']);
  }
});
