/**
 * Faults in which nodes come back on other files than they had. One copy that was in sync is always left as it was, so a write that was
 * acknowledged just before has to be there afterwards, without an operator.
 */
import { ReplyError } from '../../support/resp-reply.ts';
import { Directory, File, type Inode, pageBytes, workingDirectory } from '../platform/disk.ts';
import { fail } from '../violation.ts';
import { port } from './connection.ts';
import type { Scene } from './faults.ts';
import type { Node } from './node.ts';
import { ownerOf } from './operator.ts';
import type { Task, World } from './world.ts';

/** The nodes that have a key, and those of them whose files are to be wrong. */
interface Copies {
  readonly key: string;
  readonly all: readonly Node[];
  readonly harmed: readonly Node[];
}

/** The volumes of one or several nodes go back to a snapshot. */
export function* useOlderFiles(scene: Scene): Task {
  const { world } = scene;
  const copies = drawCopies(scene);
  const volumes = new Map(copies.harmed.map((node) => [node, copyOf(volumeOf(node))]));
  yield* world.sleep(world.scheduler.spread(1, 1500));
  yield* crashWith(world, copies, (node) => mount(node, volumes.get(node)!));
}

/** Logs of one or several nodes lose their ends, as by redis-check-aof --fix. */
export function* cutFiles(scene: Scene): Task {
  const { scheduler } = scene.world;
  yield* crashWith(scene.world, drawCopies(scene), (node) => {
    const logs = lastIncrementsIn(volumeOf(node));
    for (const file of logs.filter(() => logs.length === 1 || scheduler.chance(0.7))) {
      file.truncate(Math.max(0, file.size - Math.floor(scheduler.spread(1, 2 * file.size + 2))));
      file.sync();
    }
  });
}

/** One or several nodes get a flipped bit in a file with their data, often in the value that was written last. */
export function* flipBits(scene: Scene): Task {
  const { scheduler } = scene.world;
  yield* damageFiles(scene, (content) => {
    const probe = /probe\r\n\$\d+\r\n(?![^]*probe)/.exec(content.toString('latin1'));
    const at = probe !== null && scheduler.chance(0.5) ? probe.index + probe[0].length : scheduler.random.below(content.length);
    content[at]! ^= 1 << scheduler.random.below(8);
  });
}

/** One or several nodes get a page of zeros in such a file. */
export function* losePages(scene: Scene): Task {
  yield* damageFiles(scene, (content) => {
    const offset = scene.world.scheduler.random.below(Math.ceil(content.length / pageBytes)) * pageBytes;
    content.subarray(offset, offset + pageBytes).fill(0);
  });
}

/** Fewer than half of the members are started on older files, which name another group and a later epoch. Then they get their own back. */
export function* useForeignFiles(scene: Scene): Task {
  const { world } = scene;
  const { key, all, harmed: drawn } = drawCopies(scene);
  const harmed = drawn.slice(0, Math.floor((world.nodes.length - 1) / 2));
  const foreign = harmed.map((node) => asOtherGroup(copyOf(volumeOf(node))));
  const value = yield* writeProbe(world, all, key);
  const own = harmed.map(volumeOf);
  yield* restartOn(world, harmed, foreign);
  yield* world.sleep(3 * world.plan.timeoutMs);
  for (const node of harmed) {
    const status = String(yield* node.insist(['GROUP', 'STATUS']));
    if (!status.includes('its files are of the group')) fail('one owner', `${node.name} has the files of another group, and says ${status}`);
  }
  yield* checkProbe(world, all, key, value);
  yield* restartOn(world, harmed, own);
}

function* damageFiles(scene: Scene, damage: (content: Buffer) => void): Task {
  const { world } = scene;
  const copies = drawCopies(scene);
  yield* crashWith(world, copies, (node) => {
    const all = dataFilesIn(volumeOf(node));
    const withProbe = all.filter(({ content }) => content.includes(copies.key));
    if (all.length === 0) return;
    const file = world.scheduler.pick(withProbe.length > 0 && world.scheduler.chance(0.5) ? withProbe : all);
    file.sync();
    damage(file.content);
  });
}

function dataFilesIn({ entries }: Directory): File[] {
  return [...entries].flatMap(([name, entry]) => {
    if (entry instanceof Directory) return /^(appendonlydir|gen-|shard-)/.test(name) ? dataFilesIn(entry) : [];
    return entry.size > 0 && /^(appendonly\.|replication\.|tessera\.layout|dump\.rdb$)/.test(name) ? [entry] : [];
  });
}

function drawCopies({ world: { scheduler, plan }, pairs }: Scene): Copies {
  const group = scheduler.pick(plan.groups);
  const { primary } = ownerOf(pairs, group);
  const all = [primary, ...pairs.filter((pair) => pair.primary === primary).map(({ replica }) => replica!)];
  const spared = scheduler.pick(all);
  const others = all.filter((node) => node !== spared);
  return { key: `${group}probe`, all, harmed: scheduler.chance(0.5) ? others : [scheduler.pick(others)] };
}

/** Kills the harmed nodes, and mostly the others too, and has `harm` change the files of the former. */
function* crashWith(world: World, { key, all, harmed }: Copies, harm: (node: Node) => void): Task {
  const { scheduler, plan } = world;
  const value = yield* writeProbe(world, all, key);
  const spared = all.filter((node) => !harmed.includes(node));
  if (plan.directives['appendonly'] === 'no') {
    yield* world.sleep(20);
    for (const node of spared) yield* node.insist(['SAVE']);
  }
  // Two copies that have synced every write are believed without the others, unless those are up.
  const vouch = harmed.length > 1 && plan.directives['appendfsync'] === 'always';
  for (const node of scheduler.chance(0.8) ? all : harmed) {
    node.downMs = vouch && spared.includes(node) ? 1 : plan.timeoutMs * scheduler.spread(0.1, 4);
    node.process?.end('kill -9');
  }
  world.note('!!', `the files of ${harmed.map(({ name }) => name).join(' ')} are wrong`);
  for (const node of harmed) harm(node);
  yield* checkProbe(world, all, key, value);
}

function* restartOn(world: World, nodes: readonly Node[], volumes: readonly Directory[]): Task {
  for (const [i, node] of nodes.entries()) {
    node.process?.end('kill -9');
    mount(node, volumes[i]!);
  }
  yield* world.until('convergence', () => (nodes.every(({ isReady }) => isReady) ? undefined : 'members do not start'));
}

function* writeProbe(world: World, [primary]: readonly Node[], key: string): Task<string> {
  const value = String(world.nowMs);
  yield* primary!.insist(['SET', key, value]);
  return value;
}

function* checkProbe(world: World, nodes: readonly Node[], key: string, value: string): Task {
  yield* world.until('convergence', function* () {
    const node = world.scheduler.pick(nodes);
    const reply = yield* node.ask(['GET', key]);
    if (reply === undefined || reply instanceof ReplyError) return `${node.name} answers ${reply?.text}, although a whole copy is left`;
    return reply === value ? undefined : fail('acknowledged', `a copy with wrong files has won: ${node.name} lacks an acknowledged write`);
  });
}

export function volumeOf({ machine }: Node): Directory {
  return machine.disk.find(workingDirectory) as Directory;
}

export function mount({ machine }: Node, volume: Directory): void {
  machine.disk.root.entries.set(workingDirectory.slice(1), volume);
}

function copyOf<Kind extends Inode>(inode: Kind): Kind {
  if (inode instanceof File) return fileWith(inode.content) as Kind;
  const directory = new Directory();
  for (const [name, entry] of inode.entries) directory.entries.set(name, copyOf(entry));
  return directory as Kind;
}

function fileWith(content: Uint8Array): File {
  const file = new File();
  file.write(content, 0);
  file.sync();
  return file;
}

/** Returns the file that each shard's log ends in. */
function lastIncrementsIn({ entries }: Directory): File[] {
  const names = [...entries.keys()].filter((name) => name.endsWith('.incr.aof')).toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }));
  return [...names.slice(-1).map((name) => entries.get(name) as File), ...[...entries.values()].flatMap((entry) => (entry instanceof Directory ? lastIncrementsIn(entry) : []))];
}

function asOtherGroup(volume: Directory): Directory {
  const name = `group-${port}.json`;
  const state = JSON.parse((volume.entries.get(name) as File).content.toString()) as { epoch: number; roster: object };
  const epoch = state.epoch + 5;
  volume.entries.set(name, fileWith(Buffer.from(JSON.stringify({ ...state, checksum: undefined, epoch, roster: { ...state.roster, epoch, id: 'f0e1' } }))));
  return volume;
}
