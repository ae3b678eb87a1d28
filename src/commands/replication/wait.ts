/** WAIT and WAITAOF: what a client has written is with so many replicas, or on their disks and this node's. */
import * as errors from '../../protocol/errors.ts';
import * as replicationErrors from '../../protocol/replication-errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { Goal } from '../call/patience.ts';
import { syncTogether } from '../call/sync-together.ts';
import { doorRow } from './family.ts';

export const wait = doorRow('wait', {
  arity: 3, flags: ['blocking'], acl: ['connection'],
  group: 'generic', since: '3.0.0', summary: 'Waits until replicas have what the client has written.', syntax: 'WAIT numreplicas timeout',
  tips: ['request_policy:all_shards', 'response_policy:agg_min'], isNotForScripts: true,
  execute(call) {
    const { replication } = call.server;
    if (replication.isReplica) return call.fail(replicationErrors.waitOnReplica);
    const wanted = call.int(1);
    if (Number.isNaN(wanted)) return call.fail(errors.notInteger);
    const timeoutMs = readTimeout(call, 2);
    if (timeoutMs === undefined) return undefined;
    const end = endOfWrites(replication, false);
    const count = (): number => replication.acknowledged(end.offset);
    const answer = (isDue: boolean): void => (isDue ? call.reply.integer(count()) : undefined);
    return count() >= wanted ? answer(true) : comesAbout(call, timeoutMs, end, () => count() >= wanted).then(answer);
  },
});

export const waitaof = doorRow('waitaof', {
  arity: 4, flags: ['blocking'], acl: ['connection'],
  group: 'generic', since: '7.2.0', summary: 'Waits until what the client has written is in the synced files of this node and of replicas.',
  syntax: 'WAITAOF numlocal numreplicas timeout',
  tips: ['request_policy:all_shards', 'response_policy:agg_min'], isNotForScripts: true,
  execute(call) {
    const { replication, persistence } = call.server;
    const wantedHere = call.int(1);
    if (wantedHere !== 0 && wantedHere !== 1) return call.fail(Number.isNaN(wantedHere) ? errors.notInteger : errors.outOfRangeBetween(0, 1));
    const wanted = call.int(2);
    if (!(wanted >= 0)) return call.fail(errors.notPositive);
    const timeoutMs = readTimeout(call, 3);
    if (timeoutMs === undefined) return undefined;
    if (replication.isReplica) return call.fail(replicationErrors.waitAofOnReplica);
    const isHopeless = (): boolean => wantedHere === 1 && !persistence.isLogging;
    if (isHopeless()) return call.fail(replicationErrors.waitAofWithoutAof);
    const end = endOfWrites(replication, wanted > 0);
    let synced = 0;
    let look: (() => void) | undefined;
    const sync = async (): Promise<void> => {
      await syncTogether(persistence);
      if (persistence.isLogging && persistence.directory.loss === '') synced = 1;
      look?.();
    };
    // A sync that fails is not told to the client, which waits until its time is over.
    if (persistence.isLogging) sync().catch(() => undefined);
    const isMet = (): boolean => isHopeless() || (synced >= wantedHere && replication.synced(end.offset) >= wanted);
    const answer = (isDue: boolean): void => {
      if (!isDue) return;
      if (isHopeless()) return call.fail(replicationErrors.waitAofWithoutAof);
      call.reply.array(2);
      call.reply.integer(synced);
      call.reply.integer(replication.synced(end.offset));
    };
    if (isMet()) return answer(true);
    return comesAbout(call, timeoutMs, end, isMet, (changed) => { look = changed; }).then(answer);
  },
});

interface EndOfWrites {
  /** The stream's offset behind what the client has written. While that is unknown, no replica can have reached it. */
  offset: number;
  readonly askReplicas: () => void;
}

function endOfWrites(replication: DoorCall['server']['replication'], wantsSync: boolean): EndOfWrites {
  const end = { offset: Infinity, askReplicas: () => replication.askForAcks(wantsSync) };
  let isLate = false;
  replication.findEnd((offset) => {
    end.offset = offset;
    if (isLate) queueMicrotask(end.askReplicas);
  });
  isLate = true;
  return end;
}

/** Waits until `isMet` says so or the time is over. Resolves with false if the client has been answered with an error. */
async function comesAbout(
  call: DoorCall, timeoutMs: number, end: EndOfWrites, isMet: Goal['isMet'], alsoWhen?: (look: () => void) => void,
): Promise<boolean> {
  const { server: { replication, door }, session } = call;
  const outcome = await door.local.patience.wait(session, timeoutMs, {
    isMet,
    whenChanged: (look) => {
      end.askReplicas();
      alsoWhen?.(look);
      return replication.onAcknowledged(look);
    },
  });
  if (outcome === 'unblocked') call.fail(errors.unblocked);
  return outcome !== 'unblocked';
}

/** Reads a timeout in milliseconds, where 0 is for ever. Returns undefined after an error reply. */
function readTimeout(call: DoorCall, i: number): number | undefined {
  const timeoutMs = call.int64(i);
  if (timeoutMs !== undefined && timeoutMs >= 0n) return Number(timeoutMs);
  call.fail(timeoutMs === undefined ? errors.timeoutNotInteger : errors.timeoutNegative);
  return undefined;
}
