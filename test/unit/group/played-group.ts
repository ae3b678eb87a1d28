/**
 * A group's state machines under a seed: statuses are lost, delayed and reordered, members restart with and without their data and their file,
 * and the members change. Data is a list of writes. It throws if an epoch has two primaries, or a primary lacks an acknowledged write.
 */
import { Random } from '../../../src/base/random.ts';
import { Member } from '../../../src/group/member.ts';
import type { Kept, Status } from '../../../src/group/status.ts';
import { copyIdOf, InSync } from '../../../src/replication/in-sync.ts';

/** Ways to break the protocol on purpose. */
export type Flaw = 'keeps its copy id without its data' | 'stops waiting before the removal is stored' | 'does not save its state' | 'leads before its election is stored';

interface Node {
  readonly name: string;
  readonly isWitness: boolean;
  member: Member;
  disk: Kept | undefined;
  copyId: string;
  data: number[];
  term: { readonly epoch: number; readonly inSync: InSync; isStoring: boolean } | undefined;
  isCut: boolean;
  /** Completes a slow save. A restart loses it. */
  endSave: (() => void) | undefined;
}

const names = ['a:1', 'b:1', 'c:1', 'd:1', 'e:1', 'f:1'];
/** A status is lost if it has been under way for so many ticks, as a link that is silent is closed. */
const flightTicksMax = 6;

export class PlayedGroup {
  readonly acknowledged = new Set<number>();
  readonly primaries = new Map<number, string>();
  /** Whether all members that were in sync have lost their data, after which nothing is promised. */
  hasLostAll = false;
  readonly #random: Random;
  readonly #flaw: Flaw | undefined;
  readonly nodes: Node[];
  #flights: { to: Node; process: Member; status: Status; tick: number }[] = [];
  #tick = 0;
  #count = 0;
  #isChanging = false;

  constructor(seed: number, flaw?: Flaw) {
    this.#random = new Random(seed);
    this.#flaw = flaw;
    const list = names.slice(0, this.#chance(0.5) ? 3 : 5);
    this.nodes = list.map((name, i) => this.#newNode(name, list, i === 0 && this.#chance(0.5)));
  }

  get leader() {
    return this.nodes.find(({ member }) => member.role === 'leading');
  }

  async play(tickCount: number, hasFaults: boolean) {
    for (let i = 0; i < tickCount && !this.hasLostAll; i++) {
      this.#tick++;
      for (const node of this.nodes) {
        if (hasFaults) this.#harm(node);
        else node.isCut = false;
        if (!hasFaults || this.#chance(0.9)) this.#run(node);
      }
      const flights = this.#flights.filter(({ tick }) => this.#tick - tick < flightTicksMax);
      this.#flights = [];
      while (flights.length > 0) {
        const [flight] = flights.splice(this.#random.below(flights.length), 1);
        if (hasFaults && this.#chance(0.4)) this.#flights.push(flight!);
        else if (flight!.to.member === flight!.process && !flight!.to.isCut) flight!.process.hear(flight!.status);
      }
      for (const node of this.nodes.filter(({ endSave }) => endSave !== undefined && this.#chance(0.7))) {
        node.endSave!();
        node.endSave = undefined;
      }
      await Promise.resolve();
    }
  }

  #chance(share: number) {
    return this.#random.float() < share;
  }

  #newNode(name: string, list: readonly string[], isWitness: boolean) {
    const node = { name, isWitness, disk: undefined, copyId: '', data: [], term: undefined, isCut: false } as unknown as Node;
    this.#loseData(node);
    this.#start(node, list);
    return node;
  }

  #loseData(node: Node) {
    node.data = [];
    if (!node.isWitness && (node.copyId === '' || this.#flaw !== 'keeps its copy id without its data')) node.copyId = copyIdOf(node.name, String(++this.#count));
  }

  #start(node: Node, list: readonly string[]) {
    node.term = node.endSave = undefined;
    node.member = new Member({
      name: node.name, run: String(++this.#count), list, kept: node.disk,
      logger: { notice: () => {}, warning: (text) => { this.hasLostAll ||= text.includes('have restarted'); } },
      holdings: () => ({ copyId: node.copyId, isEligible: true, offset: node.data.length, hasKeys: node.data.length > 0, isFromLog: false, lags: {} }),
      isPromised: () => false,
      isStopping: () => false,
      isLoading: () => false,
      newId: () => String(++this.#count),
      save: (kept) => {
        const write = () => {
          if (this.#flaw !== 'does not save its state' || node.disk === undefined) node.disk = kept;
          return true;
        };
        if (!this.#chance(0.3)) return write();
        return new Promise((resolve) => { node.endSave = () => resolve(write()); });
      },
      onStep: () => { if (node.member?.role === 'follower') node.term = undefined; },
    });
  }

  #harm(node: Node) {
    if (this.#chance(node.isCut ? 0.05 : node.term === undefined ? 0.008 : 0.03)) node.isCut = !node.isCut;
    if (!this.#chance(0.008)) return;
    const list = this.leader?.member.members;
    if (this.#chance(0.3)) this.#loseData(node);
    // One file is lost at a time, and its member is started with the list as it is, or with all that may be added too.
    if (this.#chance(0.2) && list?.includes(node.name) === true && !this.#isChanging && this.nodes.every(({ disk }) => disk !== undefined)) {
      node.disk = undefined;
      this.#loseData(node);
    }
    if (node.term !== undefined) this.#isChanging = false;
    const given = this.#chance(0.5) ? list : this.nodes.map(({ name }) => name).toSorted();
    this.#start(node, node.disk === undefined && list !== undefined ? given! : node.member.members);
    if (this.#chance(0.5)) this.#changeMembers();
  }

  #run(node: Node) {
    const { member } = node;
    member.tick();
    this.hasLostAll ||= member.kept !== undefined && member.candidates().trouble.includes('FORCE');
    if (member.role === 'elected' && (member.isRosterStored || this.#flaw === 'leads before its election is stored')) this.#beginTerm(node);
    if (node.term !== undefined) this.#serve(node, node.term);
    if (node.isCut) return;
    for (const to of this.nodes) {
      const areLinked = member.members.includes(to.name) || to.member.members.includes(node.name);
      if (to !== node && areLinked) this.#flights.push({ to, process: to.member, status: member.status(), tick: this.#tick });
    }
  }

  #beginTerm(node: Node) {
    const { epoch, inSync } = node.member.kept!.roster;
    if (this.primaries.has(epoch)) throw new Error(`epoch ${epoch} has two primaries`);
    this.primaries.set(epoch, node.name);
    node.term = { epoch, inSync: new InSync(inSync.slice(1)), isStoring: false };
    node.member.lead();
    this.#check();
  }

  /** Takes a write, lets some replicas catch up, and acknowledges what is committed. */
  #serve(node: Node, term: NonNullable<Node['term']>) {
    const { inSync } = term;
    node.data.push(++this.#count);
    inSync.tick();
    for (const replica of this.nodes) {
      const follows = replica.member.primary?.name === node.name && replica.member.kept?.roster.epoch === term.epoch && replica.member.members.includes(replica.name);
      if (!follows || replica.isWitness || replica.isCut || node.isCut || this.#chance(0.3)) continue;
      replica.data = [...node.data];
      inSync.giveUp(replica.name, replica.copyId);
      inSync.join(replica.copyId, node.data.length);
      inSync.renewLease(replica.copyId, 0);
      inSync.acknowledge(replica.copyId, node.data.length);
    }
    if (!term.isStoring) void this.#store(node, term);
    if (node.term !== term) return;
    for (const write of node.data.slice(0, Math.max(0, inSync.commitOffset))) this.acknowledged.add(write);
    this.#check();
  }

  async #store(node: Node, term: NonNullable<Node['term']>) {
    const { list, leaving } = term.inSync;
    if (leaving.length === 0 && list.length === node.member.kept!.roster.inSync.length - 1) return;
    term.isStoring = true;
    if (this.#flaw === 'stops waiting before the removal is stored') term.inSync.forget(leaving.splice(0));
    if (await node.member.write(() => ({ inSync: [node.copyId, ...list] }))) term.inSync.forget(leaving);
    term.isStoring = false;
  }

  #changeMembers() {
    const { leader } = this;
    const name = names[this.#random.below(names.length)]!;
    if (leader === undefined || name === leader.name || this.#isChanging || this.nodes.some(({ disk }) => disk === undefined)) return;
    const before = leader.member.members;
    const members = before.includes(name) ? before.filter((other) => other !== name) : [...before, name].toSorted();
    if (members.length < 3) return;
    if (!this.nodes.some((node) => node.name === name)) return void this.nodes.push(this.#newNode(name, members, false));
    this.#isChanging = true;
    void leader.member.write(() => ({ members })).finally(() => { this.#isChanging = false; });
  }

  #check() {
    const newest = Math.max(...this.primaries.keys());
    const primary = this.nodes.find(({ term }) => term?.epoch === newest);
    if (primary === undefined || this.hasLostAll) return;
    const data = new Set(primary.data);
    for (const write of this.acknowledged) if (!data.has(write)) throw new Error(`the primary ${primary.name} of epoch ${newest} lacks an acknowledged write`);
  }
}
