/**
 * A node of the simulation between which and others slots move whole. The tasks, what they are told of the cluster, and the
 * cluster's state are the real ones; the keys of all these slots are one value in the history of writes, which replicas follow.
 */
import { ExportTask } from '../../src/cluster/migration/export-task.ts';
import type { ExportOutput } from '../../src/cluster/migration/export-task.ts';
import { ImportTask } from '../../src/cluster/migration/import-task.ts';
import type { ImportOutput } from '../../src/cluster/migration/import-task.ts';
import type { Answer, SourceMessage } from '../../src/cluster/migration/message.ts';
import { isInRanges } from '../../src/cluster/migration/ranges.ts';
import { findLaggingReplica } from '../../src/cluster/migration/replicas.ts';
import { finishSync, watchExport, watchImport } from '../../src/cluster/migration/watch.ts';
import { checkEstablish, checkRequest } from '../../src/cluster/migration/checks.ts';
import type { Output } from '../../src/cluster/core/output.ts';
import { type NodeInfo, isPrimary } from '../../src/cluster/node-info.ts';
import { maxEpoch, myself } from '../../src/cluster/state.ts';
import type { ClusterState } from '../../src/cluster/state.ts';
import { destinationOf } from '../../src/cluster/sync/holding.ts';
import { chance } from './network.ts';
import { hasWrite } from './sim-link.ts';
import { SimNode } from './sim-node.ts';

/** The slots that move, which one shard has in the beginning. */
export const movedRanges = [{ start: 0, end: 99 }];
export const firstMoved = movedRanges[0]!.start;
const delayMaxMs = 30;
const pollMs = 20;
const lossChance = 0.002;

/** A connection for one migration. What is sent over it is lost with either end, and while the way is cut. */
interface Way {
  readonly source: MovingNode;
  readonly target: MovingNode;
  readonly lives: readonly [number, number];
  isOpen: boolean;
}

export class MovingNode extends SimNode {
  exporting: ExportTask | undefined;
  importing: ImportTask | undefined;
  #way: Way | undefined;
  #fromSource: Way | undefined;

  get holdsMoved(): boolean {
    return this.link.valueIn(firstMoved) > 0;
  }

  /** Whether clients find the slots here. */
  get ownsMoved(): boolean {
    return this.isUp && isPrimary(myself(this.state)) && this.state.owners.at(firstMoved) === this.state.myId;
  }

  override start(state?: ClusterState): void {
    this.exporting = this.importing = this.#way = this.#fromSource = undefined;
    super.start(state);
    this.restore();
  }

  /** Takes up the moves that have no task. */
  restore(): void {
    if (this.node.term?.isOpen === false && isPrimary(myself(this.state))) return;
    for (const { id, role, peerId, ranges } of this.state.moves.values()) {
      if ((role === 'granted' || role === 'trimming' ? this.exporting : this.importing)?.isOver === false) continue;
      if (role === 'granted' || role === 'trimming') this.exporting = ExportTask.restored({ ...this.#parts(id, peerId), ranges }, role, this.now());
      else this.importing = ImportTask.restored({ ...this.#parts(id, peerId), ranges }, role, this.now(), myself(this.state).configEpoch);
    }
    this.run(() => {});
  }

  override tick(): void {
    super.tick();
    this.run(() => {
      if (this.exporting !== undefined) watchExport(this.exporting, this.state, this.now(), this.node.term !== undefined);
      this.exporting?.tick(this.now());
      if (this.importing !== undefined) this.watchImport(this.importing);
      this.importing?.tick(this.now());
    });
  }

  override slotKeyCount(slot = 0): number {
    return isInRanges(movedRanges, slot) && this.holdsMoved ? 1 : 0;
  }

  override perform(output: Output): void {
    super.perform(output);
    if (output.do === 'drop-slots' && output.slots.includes(firstMoved)) this.#later(() => this.#drop());
  }

  /** Begins to move the slots to another node. */
  move(target: MovingNode): void {
    const id = this.newId();
    if (this.exporting?.isOver === false || checkRequest(this.state, target.lastId, movedRanges, []) !== undefined) return;
    this.world.trace?.(`${this.name} begins to move slots to ${target.name}`);
    this.exporting = new ExportTask(this.#parts(id, target.lastId));
    this.run(() => this.exporting!.start(this.now()));
  }

  // These methods are those of the real jobs. A node that is broken on purpose has others.

  watchImport(task: ImportTask): void {
    watchImport(task, this.state);
  }

  finishSync(task: ImportTask): void {
    finishSync(task, this.node, this.now());
  }

  awaitedReplicas(linkedIds: readonly string[]): NodeInfo[] {
    return this.node.electableReplicas(this.state.myId, linkedIds);
  }

  /** Acts when a successor of this node would know all that it does now, which only synchronous replication sees to. */
  whenCommitted(_: SourceMessage['kind'], act: () => void): void {
    act();
  }

  /** Makes the tasks take a step, and carries out what they ask for. */
  run(step: () => void): void {
    if (!this.isUp) return;
    this.step(() => {
      step();
      for (;;) {
        const [sent, received] = [this.exporting?.takeOutputs() ?? [], this.importing?.takeOutputs() ?? []];
        for (const output of sent) this.#export(this.exporting!, output);
        for (const output of received) this.#import(this.importing!, output);
        if (sent.length + received.length === 0) return;
      }
    });
  }

  #parts(id: string, peerId: string) {
    const silenceMs = 2 * this.settings.nodeTimeoutMs;
    return { id, peerId, ranges: movedRanges, silenceMs, limits: { pauseMs: 1000, lagBytes: 0, silenceMs } };
  }

  #export(task: ExportTask, output: ExportOutput): void {
    this.world.trace?.(`${this.name} exports (${task.state}): ${describe(output)}`);
    switch (output.do) {
      case 'connect':
        this.#connect(task);
        break;
      case 'disconnect':
        this.#close(this.#way);
        this.#way = undefined;
        break;
      case 'send':
        this.#send(task, output.message);
        break;
      case 'keep':
        task.kept(this.now(), this.node.changeMoves(output.change));
        break;
      case 'start-stream':
        this.#copy(() => {
          task.copied(this.now());
          task.progress(this.now(), 0);
        });
        break;
      case 'pause':
        if (this.node.term === undefined) this.#later(() => task.drained(this.now(), maxEpoch(this.state)));
        else this.#copy(() => task.drained(this.now(), maxEpoch(this.state)));
        break;
      case 'trim':
        this.#later(() => {
          this.#drop();
          task.trimmed(this.now());
        });
        break;
      default:
    }
  }

  #import(task: ImportTask, output: ImportOutput): void {
    this.world.trace?.(`${this.name} imports (${task.state}): ${describe(output)}`);
    switch (output.do) {
      case 'answer': {
        const way = this.#fromSource;
        if (way !== undefined) this.#answer(way, task.id, output.to, output.answer);
        break;
      }
      case 'keep':
        task.kept(this.now(), this.node.changeMoves(output.change));
        break;
      case 'sync':
        if (this.node.term === undefined) this.#whenReplicated(task);
        else this.#later(() => this.whenCommitted('sync', () => this.finishSync(task)));
        break;
      case 'drop':
        this.#later(() => {
          this.#drop();
          task.dropped(this.now());
        });
        break;
      default:
    }
  }

  #connect(task: ExportTask): void {
    const target = this.world.nodes.find(({ lastId }) => lastId === destinationOf(this.state, task.id, task.peerId)) as MovingNode;
    const way: Way = { source: this, target, lives: [this.life, target.life], isOpen: true };
    this.#way = way;
    this.#later(() => {
      if (this.#way !== way) return;
      if (isThrough(way)) task.linked(this.now());
      else this.#lose(way, task);
    });
  }

  #lose(way: Way, task: ExportTask): void {
    this.#close(way);
    this.#way = undefined;
    task.unlinked(this.now(), 'the connection was lost');
  }

  #close(way: Way | undefined): void {
    if (way?.isOpen !== true) return;
    way.isOpen = false;
    way.target.#sourceLeft(way);
  }

  #sourceLeft(way: Way): void {
    this.#later(() => {
      if (this.#fromSource === way) this.importing?.unlinked('the connection was lost');
    });
  }

  #send(task: ExportTask, message: SourceMessage): void {
    const way = this.#way;
    if (way !== undefined) this.whenCommitted(message.kind, () => over(way, way.target, () => way.target.#hear(way, task.id, message)));
  }

  #hear(way: Way, id: string, message: SourceMessage): void {
    if (this.node.term !== undefined) this.restore();
    const known = this.importing?.id === id ? this.importing : undefined;
    const isFree = this.importing === undefined || this.importing.isOver;
    this.#fromSource = way;
    if (message.kind === 'establish' && isFree && checkEstablish(this.state, way.source.lastId, movedRanges, []) === undefined) {
      this.importing = new ImportTask(this.#parts(id, way.source.lastId));
      this.importing.open(this.now());
    } else if (known === undefined) this.#answer(way, id, message.kind, { kind: 'aborted', reason: 'no such task' });
    else known.received(this.now(), message);
  }

  #answer(way: Way, id: string, to: SourceMessage['kind'], answer: Answer): void {
    this.whenCommitted(to, () => over(way, way.source, () => way.source.#answered(id, to, answer)));
  }

  #answered(id: string, to: SourceMessage['kind'], answer: Answer): void {
    if (this.exporting?.id === id) this.exporting.answered(this.now(), to, answer);
  }

  /** Sends the keys, and calls `done` when the destination has them. */
  #copy(done: () => void): void {
    const way = this.#way;
    if (way === undefined) return;
    over(way, way.target, () => {
      if (way.target.importing?.isReceiving !== true) return;
      if (this.holdsMoved) way.target.link.write({ [firstMoved]: this.link.valueIn(firstMoved) });
      over(way, this, done);
    });
  }

  /** Lets the task go on when the replicas that could be elected have what this node has now, or else fails it. */
  #whenReplicated(task: ImportTask): void {
    const { last } = this.link;
    const endMs = this.now() + this.settings.nodeTimeoutMs;
    const look = (): void => {
      const links = this.world.running.filter(({ link }) => link.isFollowing(this.ip)).map(({ lastId, ip, link }) =>
        ({ nodeId: lastId, ip, port: 0, offset: Number(last === undefined || hasWrite(link.last, last)) }));
      const lagging = findLaggingReplica(this.awaitedReplicas(links.map(({ nodeId }) => nodeId)), links, 1);
      if (lagging !== undefined && this.now() < endMs) return this.#later(look, pollMs);
      if (lagging !== undefined) task.broken(lagging.reason);
      return this.finishSync(task);
    };
    this.#later(look);
  }

  /** Deletes the keys, unless they are this node's, or those of its primary. */
  #drop(): void {
    if (this.holdsMoved && !this.ownsMoved && isPrimary(myself(this.state))) this.link.write({ [firstMoved]: 0 });
  }

  #later(act: () => void, delayMs = 1 + this.random.below(delayMaxMs)): void {
    const { life } = this;
    this.world.queue.after(delayMs, () => {
      if (this.life === life) this.run(act);
    });
  }
}

function isThrough({ source, target, lives, isOpen }: Way): boolean {
  const { network } = source.world;
  const areAlive = source.isUp && target.isUp && source.life === lives[0] && target.life === lives[1];
  return isOpen && areAlive && !network.isCut(source, target) && !network.isCut(target, source);
}

/** Has one end of a connection act when a message arrives there. If one gets lost, neither end gets anything more. */
function over(way: Way, end: MovingNode, act: () => void): void {
  const { world, random } = way.source;
  world.queue.after(1 + random.below(delayMaxMs), () => {
    if (isThrough(way) && !chance(random, lossChance)) end.run(act);
    else way.isOpen = false;
  });
}

function describe(output: ExportOutput | ImportOutput): string {
  if (output.do === 'send') return `send ${output.message.kind}`;
  if (output.do === 'answer') return `answer ${output.to} with ${output.answer.kind}`;
  return output.do === 'keep' ? `keep ${output.change.kind}` : output.do;
}
