/** A replica that wants its failed primary's place. a is this node and replicates c, as d does; b and e are the other voters. */
import { describe, expect, test } from 'vitest';
import { MessageFlag } from '../../../../src/cluster/bus/message.ts';
import { NodeFlag, isPrimary } from '../../../../src/cluster/node-info.ts';
import { idOf, me, owning, stateWith } from '../support.ts';
import { Play, nodeTimeoutMs, peerOf, quiet } from './play.ts';

const voters = { currentEpoch: 10n, configEpoch: 1n };

/** Returns a replica that has been connected to c, with data up to `offset`, and has lost the connection. */
function replica(changes: ConstructorParameters<typeof Play>[1] = {}, offset = 100): Play {
  const members = stateWith(
    { id: me, flags: NodeFlag.myself | NodeFlag.replica, primaryId: idOf('c') },
    peerOf('b', { configEpoch: 1n }), peerOf('c', { configEpoch: 2n }), peerOf('e', { configEpoch: 3n }), peerOf('d', { flags: NodeFlag.replica, primaryId: idOf('c') }),
  );
  const play = new Play({ ...owning(members, { 1: idOf('b'), 5: idOf('c'), 6: idOf('c'), 7: idOf('e') }), currentEpoch: 9n }, changes);
  play.progress = { offset, isConnected: offset > 0, heardMs: offset > 0 ? play.nowMs : 0 };
  play.pass(100, 'bcde');
  play.progress = { ...play.progress, isConnected: false };
  return play;
}

function cFails(play: Play): void {
  play.from('b', 'fail', {}, { nodeId: idOf('c') });
}

/** Returns after how many tenths of a second the replica asks for votes; 0 if it does not within `ms`. */
function asksAfter(play: Play, ms = 5000): number {
  for (let ticks = 1; ticks <= ms / 100; ticks++) if (play.pass(100, 'bcde').some((line) => line.startsWith('log Starting a failover election'))) return ticks;
  return 0;
}

describe('a replica whose primary has failed', () => {
  test('waits, asks everybody, and leads with most votes, under the epoch that it has won', () => {
    const play = replica();
    cFails(play);
    const ticks = asksAfter(play);
    expect(ticks).toBe(2);
    expect(play.state.currentEpoch).toBe(10n);
    expect(play.from('b', 'auth-ack', voters)).not.toContain("log Failover election won: I'm the new master.");
    expect(play.from('b', 'auth-ack', voters)).not.toContain("log Failover election won: I'm the new master.");
    expect(quiet(play.from('e', 'auth-ack', { ...voters, configEpoch: 3n }))).toContain('b <- pong');
    expect(isPrimary(play.node('a')!)).toBe(true);
    expect([play.node('a')!.configEpoch, play.state.owners.at(5), play.state.owners.at(7)]).toEqual([10n, me, idOf('e')]);
  });

  test('neither stands nor wins while a full sync has taken its data', () => {
    const play = replica();
    const whole = play.progress;
    const empty = { ...whole, offset: 0, lacksData: true };
    play.progress = empty;
    cFails(play);
    expect(asksAfter(play)).toBe(0);
    play.progress = whole;
    expect(asksAfter(play)).toBeGreaterThan(0);
    play.progress = empty;
    play.from('b', 'auth-ack', voters);
    play.from('e', 'auth-ack', { ...voters, configEpoch: 3n });
    expect(isPrimary(play.node('a')!)).toBe(false);
  });

  test('counts no vote of who is no voter, and none for an older epoch', () => {
    const play = replica();
    cFails(play);
    asksAfter(play);
    play.from('b', 'auth-ack', voters);
    play.from('d', 'auth-ack', { ...voters, primaryId: idOf('c'), flags: NodeFlag.replica });
    play.from('e', 'auth-ack', { ...voters, configEpoch: 3n, currentEpoch: 9n });
    expect(isPrimary(play.node('a')!)).toBe(false);
  });

  test('waits a second longer for each replica with newer data, also when it hears of that late', () => {
    const play = replica();
    play.from('d', 'pong', { primaryId: idOf('c'), flags: NodeFlag.replica, replicationOffset: 101n });
    cFails(play);
    expect(asksAfter(play)).toBe(12);
    const late = replica();
    cFails(late);
    late.pass(100);
    late.from('d', 'pong', { primaryId: idOf('c'), flags: NodeFlag.replica, replicationOffset: 101n });
    expect(asksAfter(late)).toBe(11);
  });

  test('tells the others at once how far it is', () => {
    const play = replica();
    cFails(play);
    play.pass(100);
    expect(play.lastSent('d', 'pong')?.header?.replicationOffset).toBe(100n);
  });

  test('asks again under a new epoch when it gets too few votes', () => {
    const play = replica();
    cFails(play);
    asksAfter(play);
    // The third pause is longer than that of a Redis between two votes.
    expect(Array.from({ length: 4 }, () => asksAfter(play))).toEqual([4, 8, 24, 4]);
    expect(play.state.currentEpoch).toBe(14n);
  });

  test('wins with late votes for an earlier request, but not with votes of different epochs', () => {
    const play = replica();
    cFails(play);
    asksAfter(play);
    asksAfter(play);
    play.from('b', 'auth-ack', voters);
    play.from('e', 'auth-ack', { currentEpoch: 11n, configEpoch: 3n });
    expect(isPrimary(play.node('a')!)).toBe(false);
    play.from('e', 'auth-ack', { currentEpoch: 10n, configEpoch: 3n });
    expect([isPrimary(play.node('a')!), play.node('a')!.configEpoch]).toEqual([true, 10n]);
  });

  test('leaves a second to another replica of its primary that has asked', () => {
    const play = replica();
    cFails(play);
    play.from('d', 'auth-req', { currentEpoch: 10n, primaryId: idOf('c'), flags: NodeFlag.replica });
    expect(asksAfter(play)).toBe(10);
  });

  test.each([[0, 12], [MessageFlag.takesTurns, 2]])('lets a replica go first that takes no turns: flags %i', (messageFlags, ticks) => {
    const play = replica();
    play.backFrom('d', 'pong', { primaryId: idOf('e'), flags: NodeFlag.replica, slots: [7], configEpoch: 3n, currentEpoch: 9n, messageFlags });
    play.from('b', 'fail', {}, { nodeId: idOf('e') });
    cFails(play);
    expect(asksAfter(play)).toBe(ticks);
  });

  test('does not want the place without its data, with old data, or when it is not to', () => {
    const neverConnected = replica({}, 0);
    cFails(neverConnected);
    expect(asksAfter(neverConnected)).toBe(0);
    const old = replica({ replicaPingMs: 1000, replicaValidityFactor: 2 });
    old.pass(4 * nodeTimeoutMs + 100, 'bcde');
    cFails(old);
    expect(asksAfter(old)).toBe(0);
    const anyAge = replica({ replicaPingMs: 1000, replicaValidityFactor: 0 });
    anyAge.pass(4 * nodeTimeoutMs + 100, 'bcde');
    cFails(anyAge);
    expect(asksAfter(anyAge)).toBeGreaterThan(0);
    const idle = replica();
    idle.core.adopt(idle.nowMs, { ...idle.state, nodes: new Map(idle.state.nodes).set(me, { ...idle.node('a')!, flags: idle.node('a')!.flags | NodeFlag.noFailover }) });
    cFails(idle);
    expect(asksAfter(idle)).toBe(0);
  });
});

describe('CLUSTER FAILOVER', () => {
  test('has the primary pause, and begins when all of its stream is applied', () => {
    const play = replica();
    expect(play.core.failOver(play.nowMs, 'agreed')).toBeUndefined();
    expect(quiet(play.outputs()).filter((line) => line.startsWith('c'))).toEqual(['c <- pong', 'c <- mfstart']);
    play.from('c', 'ping', { configEpoch: 2n, slots: [5, 6], replicationOffset: 120n, messageFlags: MessageFlag.paused });
    expect(asksAfter(play, 500)).toBe(0);
    play.progress = { offset: 120, isConnected: true, heardMs: play.nowMs };
    expect(asksAfter(play, 500)).toBe(1);
    expect(play.lastSent('b', 'auth-req')?.header?.messageFlags).toBe(MessageFlag.forceAck | MessageFlag.extensions);
  });

  test.each([[100, false], [100, true], [0, false]])('waits for the data of a primary that has restarted, at offset %i and connected: %s', (offset, isConnected) => {
    const play = replica();
    const paused = { configEpoch: 2n, slots: [5, 6], messageFlags: MessageFlag.paused };
    play.progress = { offset, isConnected, heardMs: play.nowMs };
    play.core.failOver(play.nowMs, 'agreed');
    play.from('c', 'ping', { ...paused, replicationOffset: 0n });
    expect(asksAfter(play, 500)).toBe(0);
    play.progress = { offset: 14, isConnected: true, heardMs: play.nowMs };
    play.from('c', 'ping', { ...paused, replicationOffset: 14n });
    expect(asksAfter(play, 500)).toBe(1);
  });

  test('is tried again only if the primary still says that it is paused', () => {
    const play = replica({ manualFailoverMs: 100 * nodeTimeoutMs });
    play.progress = { offset: 120, isConnected: true, heardMs: play.nowMs };
    const paused = { configEpoch: 2n, slots: [5, 6], replicationOffset: 120n, messageFlags: MessageFlag.paused };
    play.core.failOver(play.nowMs, 'agreed');
    play.from('c', 'ping', paused);
    expect(asksAfter(play, 500)).toBe(1);
    expect(asksAfter(play, 500)).toBe(4);
    expect(asksAfter(play, 10 * nodeTimeoutMs)).toBe(0);
    play.from('c', 'ping', paused);
    expect(asksAfter(play, 500)).toBe(1);
  });

  test('does not begin on what the primary has said long ago', () => {
    const play = replica({ manualFailoverMs: 100 * nodeTimeoutMs });
    play.core.failOver(play.nowMs, 'agreed');
    play.from('c', 'ping', { configEpoch: 2n, slots: [5, 6], replicationOffset: 120n, messageFlags: MessageFlag.paused });
    play.pass(2000, 'bcde');
    play.progress = { offset: 120, isConnected: true, heardMs: play.nowMs };
    expect(asksAfter(play, 500)).toBe(0);
  });

  test('asks the primary again while it hears of no pause', () => {
    const play = replica();
    play.core.failOver(play.nowMs, 'agreed');
    play.outputs();
    expect(play.pass(900, 'bcde')).not.toContain('c <- mfstart');
    expect(play.pass(200, 'bcde')).toContain('c <- mfstart');
  });

  test('begins anew if its time runs out while others are elected, and trusts only the new pause', () => {
    const play = replica({ manualFailoverMs: 1000 });
    play.progress = { offset: 120, isConnected: true, heardMs: play.nowMs };
    const paused = { configEpoch: 2n, slots: [5, 6], replicationOffset: 120n, messageFlags: MessageFlag.paused };
    play.core.failOver(play.nowMs, 'agreed');
    play.from('c', 'ping', paused);
    play.from('d', 'auth-req', { primaryId: idOf('e'), flags: NodeFlag.replica });
    play.from('d', 'pong', { currentEpoch: 10n, configEpoch: 10n, slots: [7] });
    expect(play.pass(1100, 'bcde')).toContain('log Manual failover goes on waiting for its turn.');
    play.from('c', 'ping', paused);
    expect(asksAfter(play, 900)).toBe(0);
    expect(play.pass(200, 'bcde')).toContain('c <- mfstart');
    play.from('c', 'ping', paused);
    expect(asksAfter(play, 500)).toBe(1);
  });

  test('takes no vote after its time is over, since the primary takes writes again', () => {
    const play = replica({ manualFailoverMs: 1000 });
    play.core.failOver(play.nowMs, 'force');
    play.nowMs += 1100;
    play.from('b', 'auth-ack', voters);
    play.from('e', 'auth-ack', { ...voters, configEpoch: 3n });
    expect(isPrimary(play.node('a')!)).toBe(false);
  });

  test('is over when the primary does not answer in time', () => {
    const play = replica({ manualFailoverMs: 1000 });
    play.core.failOver(play.nowMs, 'agreed');
    expect(play.pass(1200, 'bcde')).toContain('log Manual failover timed out.');
    play.progress = { offset: 120, isConnected: true, heardMs: play.nowMs };
    play.from('c', 'ping', { configEpoch: 2n, slots: [5, 6], replicationOffset: 120n, messageFlags: MessageFlag.paused });
    expect(asksAfter(play, 500)).toBe(0);
  });

  test('FORCE asks for votes at once, TAKEOVER needs none', () => {
    const forced = replica();
    forced.core.failOver(forced.nowMs, 'force');
    expect(quiet(forced.outputs())).toContain('b <- auth-req');
    const taking = replica();
    taking.core.failOver(taking.nowMs, 'takeover');
    expect([isPrimary(taking.node('a')!), taking.node('a')!.configEpoch, taking.state.owners.at(6)]).toEqual([true, 10n, me]);
  });

  test('at the primary: writes wait, and once they do the replica hears where the stream ends', () => {
    const members = stateWith(peerOf('b', { flags: NodeFlag.replica, primaryId: me }), peerOf('c'));
    const play = new Play(owning(members, { 1: me, 2: idOf('c') }));
    play.progress = { offset: 300, isConnected: false, heardMs: 0 };
    play.pass(100, 'bc');
    const asReplica = { primaryId: me, flags: NodeFlag.replica, slots: [1] };
    expect(quiet(play.from('b', 'mfstart', asReplica))).toEqual(['pause writes for 10000 ms']);
    play.pass(100);
    expect(play.lastSent('b', 'ping')?.header?.messageFlags).not.toBe(MessageFlag.paused | MessageFlag.extensions);
    play.core.writesPaused(play.nowMs);
    expect(quiet(play.outputs())).toEqual(['b <- ping']);
    expect(play.lastSent('b', 'ping')?.header).toMatchObject({ replicationOffset: 300n, messageFlags: MessageFlag.paused | MessageFlag.extensions });
    expect(quiet(play.from('b', 'mfstart', asReplica))).toEqual(['pause writes for 10000 ms']);
    expect(quiet(play.pass(5100))).toContain('resume writes');
  });

  test('of a node that does not replicate this one changes nothing', () => {
    const play = new Play(owning(stateWith(peerOf('b', { flags: NodeFlag.replica, primaryId: idOf('c') }), peerOf('c')), { 1: me }));
    play.pass(100, 'bc');
    expect(quiet(play.from('b', 'mfstart', { primaryId: idOf('c'), flags: NodeFlag.replica }))).toEqual([]);
  });
});

const of = (primary: string): object => ({ flags: NodeFlag.replica, primaryId: idOf(primary) });

/** c has the replicas a, d and f; b has had one, e, which fails. */
function crowd(changes: ConstructorParameters<typeof Play>[1] = {}): Play {
  const members = stateWith({ id: me, flags: NodeFlag.myself | NodeFlag.replica, primaryId: idOf('c') }, peerOf('b'), peerOf('c'), peerOf('d', of('c')), peerOf('f', of('c')), peerOf('e', of('b')));
  const play = new Play({ ...owning(members, { 1: idOf('b'), 2: idOf('c') }) }, { requireFullCoverage: false, nodeTimeoutMs: 60_000, ...changes });
  play.pass(3000, 'bcdef');
  play.from('b', 'fail', { slots: [1] }, { nodeId: idOf('e') });
  return play;
}

describe('a replica that is not needed where it is', () => {
  test('goes to a primary that has lost its own, after five seconds', () => {
    const play = crowd();
    play.pass(4500, 'bcdef');
    expect(play.node('a')!.primaryId).toBe(idOf('c'));
    play.pass(1000, 'bcdef');
    expect(play.node('a')!.primaryId).toBe(idOf('b'));
  });

  test('stays when too few would be left, or it is not to go', () => {
    for (const changes of [{ migrationBarrier: 3 }, { allowReplicaMigration: false }]) {
      const play = crowd(changes);
      play.pass(6000, 'bcdef');
      expect(play.node('a')!.primaryId).toBe(idOf('c'));
    }
  });
});

test('a primary follows its successor that has a slot of which it knew nothing, also without replica migration', () => {
  const shardId = idOf('f');
  const members = stateWith({ id: me, shardId }, peerOf('b', { flags: NodeFlag.replica, primaryId: me, shardId }), peerOf('c'));
  const play = new Play(owning(members, { 1: me, 2: idOf('c'), 3: idOf('c') }), { allowReplicaMigration: false });
  play.pass(100, 'bc');
  play.from('b', 'ping', { flags: NodeFlag.primary, primaryId: '', currentEpoch: 9n, configEpoch: 9n, slots: [1, 2] });
  expect(play.node('a')!.primaryId).toBe(idOf('b'));
});

test('a replica stands even if its link was up only between two ticks', () => {
  const play = replica({}, 0);
  play.progress = { offset: 100, isConnected: false, wasConnected: true, heardMs: play.nowMs };
  play.pass(100, 'bcde');
  cFails(play);
  expect(asksAfter(play, 3000)).toBeGreaterThan(0);
});
