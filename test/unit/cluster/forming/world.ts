/**
 * Nodes that run the formation, with a simple model of the bus. Everything happens in small steps in random order, so each answer of a survey
 * is from another moment, and gossip may be late by any time.
 */
import { Random } from '../../../../src/base/random.ts';
import { type Action, Formation } from '../../../../src/cluster/forming/formation.ts';
import type { Shape } from '../../../../src/cluster/forming/plan.ts';
import { type Address, hasAllSlots, type Member, type Report, type View } from '../../../../src/cluster/forming/survey.ts';

export const silenceMsMax = 300;

export class Node {
  id = '';
  ip: string;
  port: number;
  hasKeys = false;
  /** What nodes.conf keeps. */
  role: Pick<Member, 'primaryId' | 'ranges'> = { primaryId: '', ranges: [] };
  others = new Map<string, Member>();
  /** Undefined while the node is down. */
  formation: Formation | undefined;
  survey: { left: (Address & { isSeed: boolean })[]; reports: Map<string, Report>; silentSeeds: string[] } | undefined;

  constructor(ip: string, port: number) {
    this.ip = ip;
    this.port = port;
  }

  get me(): Member {
    return { id: this.id, ip: this.ip, port: this.port, busPort: this.port, isHeard: true, ...this.role };
  }
}

export class World {
  readonly random: Random;
  readonly nodes: Node[];
  /** The seeds are names, so they follow their nodes to new addresses. */
  seedsOf: (node: Node) => readonly Node[];
  shapeOf: (node: Node) => Shape;
  /** The share of questions and gossip that is lost. */
  loss = 0;
  nowMs = 0;
  /** Every range that was taken, with the id of the node. */
  readonly taken: [start: number, id: string][] = [];
  readonly #Formation: typeof Formation;
  #meetings: [Node, Address][] = [];

  constructor(seed: number, shape: Shape, hosts: readonly string[], seedCount: number, Variant = Formation) {
    this.random = new Random(seed);
    this.nodes = hosts.map((ip, i) => new Node(ip, i + 1));
    this.seedsOf = () => this.nodes.slice(0, seedCount);
    this.shapeOf = () => shape;
    this.#Formation = Variant;
    for (const node of this.nodes) this.wipe(node);
  }

  get running(): Node[] {
    return this.nodes.filter(({ formation }) => formation !== undefined);
  }

  get isFormed(): boolean {
    return this.running.every((node) => hasAllSlots(this.viewOf(node)) && this.running.every((other) => other === node || this.#hears(node, other.id)));
  }

  pick<T>(list: readonly T[]): T {
    return list[this.random.below(list.length)]!;
  }

  start(node: Node): void {
    node.survey = undefined;
    node.formation = new this.#Formation({ shape: this.shapeOf(node), view: this.viewOf(node), hasKeys: node.hasKeys, silenceMsMax });
  }

  stop(node: Node): void {
    node.formation = undefined;
  }

  wipe(node: Node): void {
    this.stop(node);
    node.id = this.random.below(2 ** 30).toString(16);
    node.role = { primaryId: '', ranges: [] };
    node.others = new Map();
  }

  viewOf(node: Node): View {
    const { me } = node;
    return { me, members: [me, ...Array.from(node.others.values(), (other) => ({ ...other, isHeard: this.#hears(node, other.id) }))] };
  }

  /** Goes on until the condition holds, or for so many steps. Returns whether it holds. */
  run(steps: number, isDone = (): boolean => false): boolean {
    for (let i = 0; i < steps; i++) {
      if (i % 50 === 0 && isDone()) return true;
      this.step();
    }
    return isDone();
  }

  step(): void {
    this.nowMs++;
    const node = this.pick(this.nodes);
    const choice = this.random.below(10);
    if (choice === 0) this.#meet();
    else if (node.formation !== undefined && choice < 4) this.#gossip(node);
    else if (node.formation !== undefined) this.#goOn(node, node.formation);
  }

  #at({ ip, port }: Address): Node | undefined {
    return this.running.find((node) => node.ip === ip && node.port === port);
  }

  #reach(address: Address): Node | undefined {
    return this.random.float() < this.loss ? undefined : this.#at(address);
  }

  #hears({ others }: Node, id: string): boolean {
    return others.has(id) && this.#at(others.get(id)!)?.id === id;
  }

  #meet(): void {
    const [[node, address] = []] = this.#meetings.splice(this.random.below(this.#meetings.length || 1), 1);
    const other = node?.formation === undefined ? undefined : this.#reach(address!);
    if (other === undefined) return;
    node!.others.set(other.id, other.me);
    other.others.set(node!.id, node!.me);
  }

  /** Has a node ping one of its members, which learns of the node's role and address, and of the members that the node hears. */
  #gossip(node: Node): void {
    const member = this.pick([...node.others.values()]) as Member | undefined;
    const other = member && this.#reach(member);
    if (other === undefined || other.id !== member!.id || !other.others.has(node.id)) return;
    other.others.set(node.id, node.me);
    for (const { id, ip, port } of node.others.values()) {
      if (id === other.id || (other.others.has(id) && (this.#hears(other, id) || !this.#hears(node, id)))) continue;
      other.others.set(id, { id, primaryId: '', ranges: [], isHeard: true, ...other.others.get(id), ip, port, busPort: port });
    }
    other.formation!.observe(this.viewOf(other));
  }

  #goOn(node: Node, formation: Formation): void {
    const { survey } = node;
    if (survey === undefined) {
      const others = formation.addressesToAsk(this.viewOf(node));
      const seeds = this.seedsOf(node).map(({ ip, port }) => ({ ip, port, isSeed: true }));
      node.survey = others && { left: [...seeds, ...others.map(({ ip, port }) => ({ ip, port, isSeed: false }))], reports: new Map(), silentSeeds: [] };
    } else if (survey.left.length > 0) {
      const { ip, port, isSeed } = survey.left.splice(this.random.below(survey.left.length), 1)[0]!;
      const other = this.#reach({ ip, port });
      if (other !== undefined) survey.reports.set(other.id, { ...this.viewOf(other), address: { ip, port }, plan: other.formation!.plan });
      else if (isSeed) survey.silentSeeds.push(ip);
    } else {
      node.survey = undefined;
      for (const action of formation.decide(this.viewOf(node), { ...survey, reports: [...survey.reports.values()] }, this.nowMs)) this.#carryOut(node, action);
    }
  }

  #carryOut(node: Node, action: Action): void {
    if (action.do === 'meet') this.#meetings = [...this.#meetings.slice(-30), [node, action]];
    else if (action.do === 'replicate') node.role = { primaryId: action.primaryId, ranges: [] };
    else if (action.do === 'take-slots') node.role = { primaryId: '', ranges: [action.range] };
    if (action.do === 'take-slots') this.taken.push([action.range.start, node.id]);
  }
}
