/** Synchronous replication in simulated clusters, and that each of its safety rules is needed. `npm run sim:core -- --sync --runs 1000` tries more seeds. */
import { expect, test, vi } from 'vitest';
import { encode, parseStatement, registerOf } from '../../src/cluster/sync/register.ts';
import { isLong, sized } from '../support/long-run.ts';
import { introduce, startFormed } from './formation.ts';
import { firstMoved } from './moving-node.ts';
import { simulateSwitching } from './switching.ts';
import { SyncNode, keyedSlot } from './sync-node.ts';
import { pass, simulateSync } from './sync-simulation.ts';
import { syncVariants } from './sync-variants.ts';
import { Violation } from './violation.ts';
import { World } from './world.ts';

const seedCount = sized(1, 10);
const brokenSeedsMax = 300;
const timeoutMs = 300_000;

test(`${seedCount} seeds: no node answers without an acknowledged write, and all are in sync in the end`, async () => {
  for (let seed = 1; seed <= seedCount; seed++) await expect(simulateSync({ seed }), `npm run sim:core -- --sync --seed ${seed} --runs 1`).resolves.toBeDefined();
}, timeoutMs);

/** The three seeds meet every rule of src/cluster/sync/switching.ts. */
test('turning it on and off while a replica is elected leaves one primary with all slots and writes', async () => {
  for (const seed of isLong ? Array(60).keys() : [3, 4, 13]) await expect(simulateSwitching({ seed }), `npm run sim:core -- --switch --seed ${seed} --runs 1`).resolves.toBeDefined();
}, timeoutMs);

async function inSyncWithWitness() {
  const world = new World({ seed: 1, nodeCount: 3, nodeClass: SyncNode });
  const [witness, primary, replica] = world.nodes as readonly [SyncNode, SyncNode, SyncNode];
  startFormed({ nodes: [primary, replica] }, { primaryCount: 1, collides: false });
  primary.link.write({ [firstMoved]: 1, [keyedSlot]: 1 });
  witness.start();
  introduce(witness, primary);
  await pass(world, 4000);
  return { world, witness, primary, replica };
}

/** The primary goes on alone after its replica has crashed with the data `old`, and then crashes too. */
async function crashedAfterItsReplica() {
  const { world, primary, replica } = await inSyncWithWitness();
  const old = replica.link.last;
  replica.crash();
  replica.link.last = old;
  await pass(world, 3000);
  primary.crash();
  return { world, primary, replica, old };
}

test('a primary that was the only copy in sync and comes back empty waits for an operator, and the replica keeps its data', async () => {
  const { world, primary, replica, old } = await crashedAfterItsReplica();
  const whole = primary.link.last;
  const lines: string[] = [];
  vi.spyOn(replica, 'perform').mockImplementation((output) => (output.do === 'log' ? void lines.push(output.text) : SyncNode.prototype.perform.call(replica, output)));
  replica.start();
  await pass(world, 4000);
  expect(lines.join()).toContain('this replica is not in sync');
  primary.loseData();
  primary.start();
  await pass(world, 6000);
  expect([primary.serves(keyedSlot), replica.serves(keyedSlot), replica.link.last]).toEqual([false, false, old]);
  primary.crash();
  primary.link.last = whole;
  primary.start();
  await pass(world, 6000);
  expect(primary.serves(keyedSlot)).toBe(true);
});

test('a primary that was the only copy in sync and comes back empty leads if its replica has no keys either', async () => {
  const { world, primary, replica } = await crashedAfterItsReplica();
  primary.loseData();
  // Simulated nodes always have keys, so the term must not begin: its checks would find them lost.
  const beginTerm = vi.spyOn(primary, 'beginTerm').mockReturnValue(new Promise(() => {}));
  replica.start();
  primary.start();
  await pass(world, 6000);
  expect(beginTerm).not.toHaveBeenCalled();
  vi.spyOn(replica, 'slotKeyCount').mockReturnValue(0);
  await pass(world, 1000);
  expect(beginTerm).toHaveBeenCalledOnce();
});

test('a primary bids anew when a keeper that it needs has promised its epoch to another node', async () => {
  const world = new World({ seed: 1, nodeCount: 3, nodeClass: SyncNode });
  const [witness, primary, replica] = world.nodes as readonly [SyncNode, SyncNode, SyncNode];
  startFormed({ nodes: [primary, replica] }, { primaryCount: 1, collides: false });
  primary.link.write({ [firstMoved]: 1, [keyedSlot]: 1 });
  await pass(world, 4000);
  const { shardId } = primary.node.myself;
  const { epoch } = registerOf(primary.state, shardId);
  const promise = encode({ epoch, writerId: replica.node.myself.id, roster: undefined }).toString('hex');
  witness.start();
  introduce(witness, primary);
  await pass(world, 300);
  witness.crash();
  vi.spyOn(witness, 'read').mockImplementation((text) => text.replace(/^vars .*/m, `$& register-${shardId} ${promise}`));
  witness.start();
  await pass(world, 8000);
  expect(registerOf(primary.state, shardId).roster!.keepers).toEqual([[primary, replica, witness].map(({ node }) => node.myself.id).toSorted()]);
});

test('a primary whose bids are all contested waits longer after each', async () => {
  const { world, primary, replica } = await inSyncWithWitness();
  const [epochs, writerId] = [new Set<bigint>(), replica.node.myself.id];
  const receive = primary.receive.bind(primary);
  vi.spyOn(primary, 'receive').mockImplementation((link, message) => {
    const statement = message.kind === 'module' ? parseStatement(message.payload) : undefined;
    if (message.kind !== 'module' || statement === undefined) return receive(link, message);
    epochs.add(statement.register.epoch);
    const register = { ...statement.register, writerId };
    return receive(link, { ...message, payload: encode({ ...statement, register }) });
  });
  // The roster has to change.
  replica.crash();
  await pass(world, 16_000);
  // Pauses of 0.5 to 1, 1 to 2, 2 to 4 and 4 to 8 seconds follow the first epoch.
  expect(epochs.size).toBeOneOf([5, 6]);
});

test.runIf(isLong).each(syncVariants)('a cluster of nodes of which each $name loses an acknowledged write', async ({ invariant, nodeClass, shownBy = 1 }) => {
  let found: unknown;
  for (let seed = shownBy; seed < shownBy + brokenSeedsMax && found !== invariant; seed++) {
    found = await simulateSync({ seed, nodeClass }).catch((error: unknown) => (error instanceof Violation ? error.invariant : Promise.reject(error)));
  }
  expect(found).toBe(invariant);
}, timeoutMs);

test('a failover away from a silent primary is called off when a partition heals', async () => {
  const { world, witness, primary, replica } = await inSyncWithWitness();
  for (const other of [witness, primary]) {
    world.network.cut(replica, other);
    world.network.cut(other, replica);
  }
  await pass(world, 4000);
  replica.command('to lead', (node) => node.failOver('while-silent'));
  world.network.heal();
  await pass(world, 10_000);
  expect([primary.serves(keyedSlot), replica.serves(keyedSlot)]).toEqual([true, false]);
});
