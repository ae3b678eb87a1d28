/** A node on its machine, with a supervisor that starts it again whenever it has ended. Its log goes into the trace, and is watched for bugs. */
import { readyLine } from '../../../src/lifecycle/log-lines.ts';
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import { type Directory, workingDirectory } from '../platform/disk.ts';
import { type LogLine, Machine, Process, Thread } from '../platform/process.ts';
import { fail, type Invariant, Violation } from '../violation.ts';
import { Connection, noForwarding, port, type Words } from './connection.ts';
import { type Directives, drawThreads } from './plan.ts';
import { patienceMs, type Task, type World } from './world.ts';

/** What the log says when the node has noticed a bug of its own. */
const bugLine = /internal error|has failed|data may differ|Bad packet/i;
const lostSnapshotLine = /snapshot was given up: (?!it was cancelled)/;
const routineLine = /ulimit -v|^Running mode|^Server initialized|^IP address| reported node /;
const startLine = /^(?:Tessera version|Data directory|Cores:|Listening on|Live page)/;
const lastCopyLine = /that (were|was) in sync ha(ve|s) restarted/;
const changeLine = /sync|failover|elect|primary|rewrit|shut|migrat|import|ready/i;
/** What `everysec` may lose, with some time to spare. */
const unsyncedMs = 2500;
/** `cluster-manual-failover-timeout`, with time to spare for a slow clock. */
const manualFailoverMs = 5500;

export class Node {
  readonly name: string;
  readonly machine: Machine;
  /** The directives of its next start. */
  readonly directives: Directives;
  readonly isWitness: boolean;
  /** Whether it is a member no longer. */
  isRemoved = false;
  /** Until when it may have been removed without knowing it. */
  unawareUntilMs = 0;
  process: Process | undefined;
  isReady = false;
  /** How long it stays down after its next end. */
  downMs = 10;
  /** Whether its disk has failed since the nodes were last found well. */
  hasBadDisk = false;
  /** Whether it has found its disk to hang since then, which a stalled thread can cause too. */
  hasHungDisk = false;
  /** The time since which writes may be in no file at all; Infinity if all that are answered are. */
  unloggedSinceMs: number;
  /** The weakest `appendfsync` that answered writes may still depend on. */
  weakestPolicy: string;
  /** Whether nothing has happened to it yet that makes it refuse writes for a while. */
  isSimple = true;
  /** The number of shards of its latest start. */
  shardCount = 0;
  /** The offset at which its primary has said the stream to end, in the latest manual failover. */
  toldOffset = -1;
  /** The time until which a CLUSTER FAILOVER that it has accepted may still take place. */
  failsOverUntilMs = 0;
  /** When it has logged that it cannot lead, since it has restarted; Infinity if it has not. */
  stuckSinceMs = Infinity;
  /** When it was last elected in a group. */
  electedMs = -1;
  /** Called with each line of its log, while its own code is on the stack. */
  onLine: ((message: string) => void) | undefined;
  /** How often it has ended. */
  endCount = 0;
  readonly #world: World;
  #isFailingOverByHand = false;

  constructor(world: World, index: number, isWitness: boolean) {
    const { scheduler, plan } = world;
    this.#world = world;
    this.name = `n${index + 1}`;
    this.machine = new Machine(world, `127.0.0.${index + 11}`);
    this.machine.clockRate = 1 + (2 * scheduler.random.float() - 1) * plan.drift;
    this.isWitness = isWitness;
    this.directives = { ...plan.directives, ...drawThreads(world), port, bind: this.machine.ip, ...(isWitness ? { witness: 'yes' } : {}) };
    this.unloggedSinceMs = plan.directives['appendonly'] === 'yes' ? Infinity : 0;
    this.weakestPolicy = String(plan.directives['appendfsync']);
  }

  /** See `Operation.server`. */
  get server(): string {
    return this.#world.plan.topology === 'group' ? 'group' : this.name;
  }

  start(): void {
    if (!this.#world.nodes.includes(this)) return;
    const process = new Process(this.machine);
    this.process = process;
    process.onLog = (line) => { if (process.ending === undefined) this.#read(line); };
    process.onEnd = () => this.#noteEnd(process.ending!);
    const { shards, 'io-threads': doors } = this.directives;
    this.shardCount = Number(shards);
    this.#world.note(this.name, `starts with ${shards} shards and ${doors} doors`);
    const words = Object.entries(this.directives).flatMap(([name, value]) => `--${name} ${value}`.split(' '));
    this.#world.causes.plant('start');
    this.#world.passwords.intrude(this);
    const main = new Thread(process, 'main');
    const { realm } = main;
    const serve = (): unknown => realm.import('src/server/serve')['serve']!(realm.import('src/config/command-line')['parseCommandLine']!(words));
    main.post(() => realm.inside.settle(serve, () => undefined, (error) => { if (main.isAlive) this.#world.scheduler.end(error); }));
  }

  losePower(): void {
    const world = this.#world;
    this.process?.end('power loss', true);
    this.machine.disk.losePower();
    if (this.weakestPolicy !== 'always') world.risk('power', this.weakestPolicy === 'no' ? 0 : world.settledMs - unsyncedMs);
  }

  /** Sends commands over a connection of their own. Returns the last reply; undefined if the connection fails. */
  *ask(...asked: Words[]): Task<Reply | undefined> {
    const commands = this.#world.plan.forwards ? [noForwarding, ...asked] : asked;
    const connection = yield* Connection.open(this.#world, this.machine.ip);
    if (connection === undefined) return undefined;
    let isOver = false;
    this.#world.scheduler.after(patienceMs, () => { if (!isOver) fail('answered', `${this.name} never answers ${commands.map(([name]) => name).join(', ')}`); });
    const replies = yield* connection.call(commands);
    isOver = true;
    connection.close();
    return replies[commands.length - 1];
  }

  /** Asks until the reply is no error. */
  *insist(...commands: Words[]): Task<Reply> {
    let reply: Reply | undefined;
    const ask = this.ask.bind(this);
    const { name } = this;
    yield* this.#world.until('answered', function* () {
      reply = yield* ask(...commands);
      return reply === undefined || reply instanceof ReplyError ? `${name} answers ${commands.at(-1)![0]} with ${reply?.text}` : undefined;
    });
    return reply!;
  }

  /** Returns the fields of some sections of INFO; none if the node does not answer. */
  *info(...sections: string[]): Task<Record<string, string | undefined>> {
    return fieldsOf(yield* this.ask(['INFO', ...sections]));
  }

  #read({ message, error }: LogLine): void {
    if (startLine.test(message)) return;
    const world = this.#world;
    if (!routineLine.test(message)) world.note(this.name, `${message.trim()}${error === undefined ? '' : `: ${typeof error === 'string' ? error : (error as Error).message}`}`);
    if (changeLine.test(message)) world.noteChange(this);
    this.onLine?.(message);
    if (message === readyLine) this.isReady = true;
    // A node that cannot save nodes.conf ends, with the line of a bug.
    if (this.hasBadDisk && message.startsWith("Fatal: can't update cluster config")) this.process!.end('nodes.conf cannot be saved');
    if (this.hasBadDisk && message.startsWith('Fatal: neither')) this.process!.end('no data can be loaded');
    if (bugLine.test(message)) this.#fail('no bugs', `${this.name} logs: ${message}\n${(error as Error | undefined)?.stack ?? ''}`);
    if (lostSnapshotLine.test(message) && !world.causes.explain('MISCONF', world.nowMs)) {
      this.#fail('progress', `${this.name} has a sound disk, and logs: ${message}`);
    }
    // As in Redis, a primary that misses its replica's answer goes on, although that one may lead by now.
    if (message.startsWith('FAILOVER given up')) world.risk('crash', world.settledMs);
    // A new member is refused if one that it asks has not heard of the last change of members.
    if (/^The group is .* here, but/.test(message)) this.process!.end('another member has an older list');
    if (message.startsWith('This primary has restarted')) this.stuckSinceMs = world.nowMs;
    if (message.endsWith('(disk-timeout)')) this.hasHungDisk = true;
    if (lastCopyLine.test(message)) this.#noteLastCopy();
    if (message.startsWith('Received replication offset')) this.toldOffset = Number(message.split(' ').at(-1));
    if (message.startsWith('Elected as the primary')) {
      this.electedMs = world.nowMs;
      world.scheduler.count('election in a group');
    }
    if (/manual failover/i.test(message)) this.#isFailingOverByHand = message.includes('can start');
    if (message.startsWith('Manual failover user request accepted')) this.failsOverUntilMs = world.nowMs + manualFailoverMs;
    if (message.startsWith('Failover election won')) {
      this.failsOverUntilMs = 0;
      world.scheduler.count(this.#isFailingOverByHand ? 'election by hand' : 'election after a failure');
      if (!this.#isFailingOverByHand) world.risk('failover', world.settledMs - unsyncedMs);
      this.#isFailingOverByHand = false;
    }
  }

  /** All nodes that were in sync have restarted. Only `appendfsync always` promises that one of them has all answered writes. */
  #noteLastCopy(): void {
    const world = this.#world;
    world.scheduler.count('election after all in sync have restarted');
    for (const { kind, fromMs } of world.risks) if (kind !== 'failover') world.allowLoss(kind, fromMs);
    if (world.nodes.some(({ weakestPolicy }) => weakestPolicy !== 'always')) world.allowLoss('crash', world.settledMs - unsyncedMs);
  }

  #noteEnd(reason: string): void {
    const world = this.#world;
    if (world.scheduler.isOver) return;
    world.note(this.name, `has ended: ${reason}`);
    if (reason === 'exit code 1' && !this.hasBadDisk) this.#fail('no bugs', `${this.name} has ended with exit code 1`);
    if (world.areRolesUnsaved) world.allowLoss('crash', world.settledMs);
    if (this.hasBadDisk) world.risk('unsaved', world.settledMs);
    // An orderly stop writes a snapshot where there is no AOF.
    if (this.unloggedSinceMs < Infinity && (reason !== 'exit code 0' || this.directives['appendonly'] === 'yes')) world.risk('crash', this.unloggedSinceMs);
    if (this.unloggedSinceMs < Infinity && this.directives['appendonly'] === 'yes') this.#dropSnapshot();
    [this.process, this.isReady, this.#isFailingOverByHand, this.stuckSinceMs] = [undefined, false, false, Infinity];
    this.endCount++;
    world.causes.plant('end of a node');
    world.scheduler.after(this.downMs, () => this.start());
    this.downMs = this.hasBadDisk ? 300 : 10;
  }

  /** A start refuses a snapshot that was taken while the AOF was off. The operator goes on with the AOF. */
  #dropSnapshot(): void {
    const directory = this.machine.disk.find(workingDirectory) as Directory;
    directory.entries.delete('dump.rdb');
  }

  /** The node's own code is on the stack, and would catch an error. */
  #fail(invariant: Invariant, text: string): void {
    this.#world.scheduler.end(new Violation(invariant, text));
  }
}

export function fieldsOf(reply: Reply | undefined): Record<string, string | undefined> {
  return typeof reply === 'string' ? Object.fromEntries(Array.from(reply.matchAll(/^(\w+):(.*)$/gm), ([, name, value]) => [name, value])) : {};
}
