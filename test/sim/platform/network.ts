/**
 * Simulated TCP. Each direction of a connection delivers its segments in order and holds a limited number of bytes, so a lost packet shows as
 * a delay, a partition as silence, and a reader that pauses as a writer that cannot write.
 */
import type { Scheduler } from './scheduler.ts';

export interface Address {
  readonly ip: string;
  readonly port: number;
}

/** Bytes, or the end of a direction, or of both. */
type Segment = Buffer | 'fin' | 'reset';

/** What a link takes in each direction, beside the network's jitter. Each connection has the whole bandwidth. */
export interface SlowLink {
  readonly delayMs: number;
  readonly bytesPerMs?: number;
}

const retransmitMs = 200;
/** Over a link of limited bandwidth, bytes arrive in pieces that take about so long. */
const pieceMs = 10;
/** The longest time after which the peer of a machine that has lost power finds out. */
const keepAliveMsMax = 4000;

export class Network {
  readonly scheduler: Scheduler;
  readonly listeners = new Map<string, (end: Endpoint) => void>();
  readonly endpoints = new Set<Endpoint>();
  delayMsMax = 0.5;
  lossChance = 0;
  /** The chance that what is written arrives in two pieces. */
  splitChance = 0;
  windowBytes = 256 * 1024;
  /** The directions in which nothing passes, as `from>to`. */
  readonly #cuts = new Set<string>();
  readonly #slowLinks = new Map<string, SlowLink>();
  #nextPort = 30_000;

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler;
  }

  cut(fromIp: string, toIp: string): void {
    this.#cuts.add(`${fromIp}>${toIp}`);
  }

  heal(): void {
    this.#cuts.clear();
  }

  slowDown(oneIp: string, otherIp: string, link: SlowLink): void {
    this.#slowLinks.set(`${oneIp}>${otherIp}`, link).set(`${otherIp}>${oneIp}`, link);
  }

  speedUp(): void {
    this.#slowLinks.clear();
  }

  linkOf(fromIp: string, toIp: string): SlowLink | undefined {
    return this.#slowLinks.size === 0 ? undefined : this.#slowLinks.get(`${fromIp}>${toIp}`);
  }

  /** Calls `arrive` when a packet has got through. */
  carry(fromIp: string, toIp: string, arrive: () => void): void {
    const { scheduler } = this;
    const isLost = scheduler.chance(this.lossChance);
    if (isLost) scheduler.count('lost packet');
    scheduler.after(scheduler.spread(0.02, this.delayMsMax) + (this.linkOf(fromIp, toIp)?.delayMs ?? 0), () => {
      if (isLost || (this.#cuts.size > 0 && this.#cuts.has(`${fromIp}>${toIp}`))) scheduler.after(retransmitMs, () => this.carry(fromIp, toIp, arrive));
      else arrive();
    });
  }

  /** Returns the near end at once. `onConnected` is told whether anybody listened. */
  connect(fromIp: string, to: Address, onConnected: (isAccepted: boolean) => void): Endpoint {
    const from = { ip: fromIp, port: this.#nextPort++ };
    const near = new Endpoint(this, from, to);
    this.carry(fromIp, to.ip, () => this.carry(to.ip, fromIp, () => {
      if (near.isClosed) return;
      const accept = this.listeners.get(`${to.ip}:${to.port}`);
      if (accept !== undefined) {
        const far = new Endpoint(this, to, from);
        [near.peer, far.peer] = [far, near];
        accept(far);
      }
      onConnected(accept !== undefined);
    }));
    return near;
  }
}

/** One end of a connection, as the kernel has it. */
export class Endpoint {
  readonly local: Address;
  readonly remote: Address;
  peer: Endpoint | undefined;
  /** Called when there is something to read, or room to write. */
  onChange: () => void = () => undefined;
  isClosed = false;
  isReset = false;
  readonly #network: Network;
  readonly #received: Buffer[] = [];
  #hasFin = false;
  #isSilent = false;
  /** Whether bytes have come after a reset. They fill the peer's window, so only a reset ends its write. */
  #hasDropped = false;
  /** The segments on their way from here, and the number of their bytes that the peer has not read. */
  readonly #sent: Segment[] = [];
  #unreadBytes = 0;
  #wantsRoom = false;
  /** When a link of limited bandwidth has taken all that was sent. */
  #busyUntilMs = 0;

  constructor(network: Network, local: Address, remote: Address) {
    this.#network = network;
    this.local = local;
    this.remote = remote;
    network.endpoints.add(this);
  }

  get hasBytes(): boolean {
    return this.#received.length > 0;
  }

  /** Whether all has been read that the peer will ever send. */
  get isAtEnd(): boolean {
    return this.#hasFin && !this.hasBytes;
  }

  /** Returns how many of the bytes were taken. */
  write(bytes: Uint8Array): number {
    const { scheduler, windowBytes, splitChance } = this.#network;
    const length = this.peer === undefined ? 0 : Math.min(bytes.length, Math.max(0, windowBytes - this.#unreadBytes));
    this.#wantsRoom = length < bytes.length;
    if (length === 0) return 0;
    this.#unreadBytes += length;
    const split = scheduler.chance(splitChance) ? scheduler.random.below(length) : 0;
    if (split > 0) this.#send(Buffer.from(bytes.subarray(0, split)));
    this.#send(Buffer.from(bytes.subarray(split, length)));
    return length;
  }

  read(bytesMax: number): Buffer {
    const all = this.#received.length === 1 ? this.#received.pop()! : Buffer.concat(this.#received.splice(0));
    if (all.length > bytesMax) this.#received.push(all.subarray(bytesMax));
    const bytes = all.subarray(0, bytesMax);
    const peer = this.peer!;
    peer.#unreadBytes -= bytes.length;
    if (peer.#wantsRoom) this.#network.scheduler.after(0.02, () => peer.onChange());
    peer.#wantsRoom = false;
    return bytes;
  }

  /** Says that no more will be written. */
  shutDown(): void {
    this.#send('fin');
  }

  /** Closes this end. With `isSilent` what is on its way is lost, and the peer finds out late. */
  close(isSilent = false): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#isSilent = isSilent;
    this.onChange = () => undefined;
    this.#network.endpoints.delete(this);
    if (isSilent) this.#network.scheduler.after(this.#network.scheduler.spread(100, keepAliveMsMax), () => this.peer?.reset());
    else this.#send(this.hasBytes || this.#hasDropped ? 'reset' : 'fin');
    this.#received.length = 0;
  }

  /** Breaks the connection at this end. The peer is told when this one is closed. */
  reset(): void {
    this.isReset = true;
    this.onChange();
  }

  #send(segment: Segment): void {
    if (this.peer === undefined) return;
    const { scheduler } = this.#network;
    const bytesPerMs = this.#network.linkOf(this.local.ip, this.remote.ip)?.bytesPerMs ?? Infinity;
    if (bytesPerMs === Infinity || typeof segment === 'string') {
      this.#sent.push(segment);
      if (this.#busyUntilMs <= scheduler.nowMs) this.#carry();
      else scheduler.after(this.#busyUntilMs - scheduler.nowMs, this.#carry);
      return;
    }
    const pieceBytes = Math.max(1, Math.ceil(bytesPerMs * pieceMs));
    for (let at = 0; at < segment.length; at += pieceBytes) {
      const piece = segment.subarray(at, at + pieceBytes);
      this.#sent.push(piece);
      this.#busyUntilMs = Math.max(this.#busyUntilMs, scheduler.nowMs) + piece.length / bytesPerMs;
      scheduler.after(this.#busyUntilMs - scheduler.nowMs, this.#carry);
    }
  }

  /** Each packet that gets through delivers the oldest segment, which keeps them in order. */
  readonly #carry = (): void => this.#network.carry(this.local.ip, this.remote.ip, () => {
    if (!this.#isSilent) this.peer!.#receive(this.#sent.shift()!);
  });

  #receive(segment: Segment): void {
    if (this.isClosed) {
      if (typeof segment !== 'string') this.#send('reset');
      return;
    }
    if (segment === 'reset') this.isReset = true;
    else if (segment === 'fin') this.#hasFin = true;
    else if (this.isReset) this.#hasDropped = true;
    else this.#received.push(segment);
    this.onChange();
  }
}
