/**
 * Keeps addresses and users to their rates: so many new connections, and so many commands, a second. What comes faster waits for its
 * turn, or is refused. Other nodes and clients within this process have no limits, and those of a unix socket no address.
 *
 * The main thread sees all connections. For commands the doors share allowances (allowances.ts).
 */
import { callAt } from '../base/clock.ts';
import { Allowance } from './allowance.ts';
import { Allowances, takenMax } from './allowances.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';

/** The rates that are allowed, each a second; 0 is no limit. */
export interface Rates {
  readonly connectionsPerAddress: number;
  readonly commandsPerAddress: number;
  readonly commandsPerUser: number;
  /** Whether what comes faster is refused instead of kept waiting. */
  readonly refuses: boolean;
}

type Kind = 'address' | 'user';

/** The milliseconds between the steps in which waiting clients go on. */
const stepMs = 5;
/** The most addresses and users that are remembered for having been too fast. */
const rememberedCount = 1000;

/** An address or a user, and how often it was too fast. */
export class Party {
  readonly kind: Kind;
  /** The address, or the user's name with one character a byte. */
  readonly name: string;
  readonly connections = new Allowance();
  /** The name of the shared allowance for commands, and the uses that this door has taken from it and not spent. */
  readonly key: Uint8Array;
  credit = 0;
  connectionCount = 0;
  commandCount = 0;

  constructor(kind: Kind, name: string) {
    this.kind = kind;
    this.name = name;
    this.key = Buffer.from(`${kind} ${name}`, 'latin1');
  }

  get count(): number {
    return this.connectionCount + this.commandCount;
  }
}

interface ClientParties {
  readonly session: Session;
  readonly address: Party | undefined;
  readonly user: Party;
}

export class Throttle {
  /** Whether commands have a limit. */
  #isOn = false;
  /** The numbers of connections and of commands that had to wait or were refused. */
  connectionCount = 0;
  commandCount = 0;
  readonly #parts: CommonParts;
  readonly #startedMs: number;
  readonly #allowances: Allowances;
  readonly #parties = { address: new Map<string, Party>(), user: new Map<string, Party>() };
  #rates: Rates = { connectionsPerAddress: 0, commandsPerAddress: 0, commandsPerUser: 0, refuses: false };
  /** The clients whose next command is paid for, so that each who waits comes to its turn. */
  readonly #called = new WeakSet<Session>();
  #isStepPlanned = false;
  /** The client that was looked at last, with its address and user. */
  #last: ClientParties | undefined;

  constructor(parts: CommonParts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.now();
    this.#allowances = new Allowances(parts.control.allowances);
  }

  set rates(rates: Rates) {
    this.#rates = rates;
    this.#isOn = rates.commandsPerAddress > 0 || rates.commandsPerUser > 0;
    for (const party of this.#all()) party.credit = 0;
    this.#step();
  }

  /** Whether there is a limit for the client's commands. */
  concerns({ who: { isInternal, isReplica, isMember }, modes: { isRelayed, isShared } }: Session): boolean {
    return this.#isOn && !isInternal && !isReplica && !isMember && !isRelayed && !isShared;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  get limitsConnections(): boolean {
    return this.#rates.connectionsPerAddress > 0;
  }

  /** Returns how long a new connection has to wait for its turn; Infinity if it is refused. */
  connectionWaitMs(address: string): number {
    const { connectionsPerAddress: perSecond, refuses } = this.#rates;
    if (perSecond === 0) return 0;
    const nowMs = this.#now();
    const party = this.#party('address', address);
    const waitMs = party.connections.waitMs(perSecond, nowMs);
    if (waitMs > 0) {
      party.connectionCount++;
      this.connectionCount++;
    }
    if (waitMs > 0 && refuses) return Infinity;
    party.connections.use(perSecond, nowMs);
    return waitMs;
  }

  /** Makes the client wait if its next command comes too early. */
  holds(session: Session): boolean {
    if (this.#rates.refuses || this.#called.has(session) || !this.#isTooFast(session, true)) return false;
    this.#parts.waiting.begin(session, Wait.rate);
    this.#planStep();
    return true;
  }

  /** Counts a command of the client. Returns true if it comes too early and is to be refused. */
  refuses(session: Session): boolean {
    if (this.#called.delete(session)) return false;
    if (this.#rates.refuses && this.#isTooFast(session, true)) return true;
    this.spend(session, 1);
    return false;
  }

  /** Returns how many commands of the client may follow at once, with no look at the shared allowances. */
  creditOf(session: Session): number {
    const { commandsPerAddress, commandsPerUser } = this.#rates;
    const { address, user } = this.#partiesOf(session);
    if (this.#called.has(session)) return 0;
    const ofAddress = address === undefined || commandsPerAddress === 0 ? takenMax : address.credit;
    return Math.min(ofAddress, commandsPerUser === 0 ? takenMax : user.credit);
  }

  /** Counts so many commands of the client. */
  spend(session: Session, count: number): void {
    const { address, user } = this.#partiesOf(session);
    if (address !== undefined) address.credit = Math.max(0, address.credit - count);
    user.credit = Math.max(0, user.credit - count);
  }

  /** Returns the addresses and users that were too fast, the worst first. */
  throttled(): readonly Party[] {
    return this.#all().filter(({ count }) => count > 0).toSorted((a, b) => b.count - a.count);
  }

  resetCounts(): void {
    this.connectionCount = this.commandCount = 0;
    for (const party of this.#all()) party.connectionCount = party.commandCount = 0;
  }

  /** Forgets who is quiet and was never too fast, or less often than others. Has to be called now and then. */
  tidy(): void {
    const nowMs = this.#now();
    const remembered = new Set(this.throttled().slice(0, rememberedCount));
    this.#last = undefined;
    for (const party of this.#all()) {
      if (!remembered.has(party) && party.connections.isFull(nowMs) && party.credit === 0) this.#parties[party.kind].delete(party.name);
      party.credit = 0;
    }
  }

  #isTooFast(session: Session, isNoted: boolean): boolean {
    if (session.who.probation !== undefined) return false;
    const { commandsPerAddress, commandsPerUser } = this.#rates;
    const { address, user } = this.#partiesOf(session);
    const isAddress = address !== undefined && this.#hasToWait(address, commandsPerAddress, isNoted);
    const isTooFast = this.#hasToWait(user, commandsPerUser, isNoted) || isAddress;
    if (isTooFast && isNoted) this.commandCount++;
    return isTooFast;
  }

  #hasToWait(party: Party, perSecond: number, isNoted: boolean): boolean {
    if (perSecond === 0 || party.credit > 0) return false;
    party.credit = this.#allowances.take(party.key, perSecond, this.#parts.clock.now());
    if (party.credit === 0 && isNoted) party.commandCount++;
    return party.credit === 0;
  }

  #partiesOf(session: Session): ClientParties {
    if (this.#last?.session === session && this.#last.user.name === session.who.user) return this.#last;
    return (this.#last = { session, address: hasAddress(session) ? this.#party('address', addressOf(session)) : undefined, user: this.#party('user', session.who.user) });
  }

  #party(kind: Kind, name: string): Party {
    const parties = this.#parties[kind];
    let party = parties.get(name);
    if (party === undefined) parties.set(name, party = new Party(kind, name));
    return party;
  }

  #all(): readonly Party[] {
    return [...this.#parties.address.values(), ...this.#parties.user.values()];
  }

  #planStep(): void {
    if (this.#isStepPlanned) return;
    this.#isStepPlanned = true;
    callAt(this.#parts.clock, this.#parts.clock.now() + stepMs, () => {
      this.#isStepPlanned = false;
      this.#step();
    });
  }

  /** Lets those go on whose turn has come. */
  #step(): void {
    const clients = this.#parts.waiting.for(Wait.rate);
    for (const session of clients) {
      if (!this.#rates.refuses && this.#isTooFast(session, false)) continue;
      this.spend(session, 1);
      this.#called.add(session);
      this.#parts.waiting.end(session);
      this.#parts.resume(session);
    }
    if (clients.size > 0) this.#planStep();
  }

  #now(): number {
    return this.#parts.clock.now() - this.#startedMs;
  }
}

function hasAddress({ connection }: Session): boolean {
  return connection.kind !== 'unix';
}

function addressOf({ connection: { peerAddress } }: Session): string {
  return peerAddress.slice(0, peerAddress.lastIndexOf(':'));
}
