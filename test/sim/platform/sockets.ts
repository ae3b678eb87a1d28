/** The platform's sockets: the part of node:net and node:stream that a node uses, over the simulated network. */
import { EventEmitter } from 'node:events';
import { isIP, isIPv4, isIPv6, type OnReadOpts } from 'node:net';
import { systemError } from './disk.ts';
import type { Endpoint } from './network.ts';
import { running } from './scheduler.ts';

type Done = (error?: Error | null) => void;

const readBytesMax = 64 * 1024;
const highWaterBytes = 64 * 1024;

/** A connection that a process has open. It is what Node calls a handle. */
class Handle {
  readonly endpoint: Endpoint;
  readonly #sockets: Set<unknown>;
  onAbandon: () => void = () => undefined;

  constructor(endpoint: Endpoint, sockets: Set<unknown>) {
    this.endpoint = endpoint;
    this.#sockets = sockets.add(this);
  }

  getpeername(peer: { address?: string }): void {
    peer.address = this.endpoint.remote.ip;
  }

  close(isSilent = false): void {
    this.#sockets.delete(this);
    this.endpoint.close(isSilent);
  }

  abandon(isSilent: boolean): void {
    this.close(isSilent);
    this.onAbandon();
  }
}

class Socket extends EventEmitter {
  _handle: Handle | null;
  allowHalfOpen = false;
  destroyed = false;
  writableLength = 0;
  readonly #thread = running();
  readonly #onread: OnReadOpts | undefined;
  /** The memory for the next read, which Node asks for after the one before. */
  #target: Uint8Array | undefined;
  /** What the kernel has not taken. As in Node, these are the caller's own bytes. */
  readonly #writes: { bytes: Uint8Array; done: Done | undefined }[] = [];
  #state: 'open' | 'ending' | 'ended' = 'open';
  #isPaused: boolean;
  #hasReadEnd = false;
  #closesAtEnd = false;
  #needsDrain = false;
  #isDue = false;

  constructor({ handle, onread, pauseOnCreate = false }: { handle?: Handle; onread?: OnReadOpts; pauseOnCreate?: boolean } = {}) {
    super();
    this._handle = handle ?? null;
    this.#onread = onread;
    this.#isPaused = pauseOnCreate;
    this.#nextTarget();
    if (handle === undefined || pauseOnCreate) return;
    handle.endpoint.onChange = this.#plan;
    handle.onAbandon = () => {
      this.destroyed = true;
      this.removeAllListeners();
    };
    this.#plan();
  }

  get remoteAddress() { return this._handle?.endpoint.remote.ip; }
  get remotePort() { return this._handle?.endpoint.remote.port; }
  get localAddress() { return this._handle?.endpoint.local.ip; }
  get localPort() { return this._handle?.endpoint.local.port; }

  setNoDelay() { return this; }
  setKeepAlive() { return this; }
  unref() { return this; }
  cork() {}
  uncork() {}
  isPaused() { return this.#isPaused; }

  override on(event: string, listener: (...args: never[]) => void): this {
    if (event === 'data') this.#plan();
    return super.on(event, listener as () => void);
  }

  pause(): this {
    this.#isPaused = true;
    return this;
  }

  resume(): this {
    this.#isPaused = false;
    this.#plan();
    return this;
  }

  write(data: Uint8Array | string, done?: Done): boolean {
    this.#thread.checkpoint();
    if (this.destroyed || this.#state !== 'open') {
      const error = new Error('write after end');
      this.#thread.post(() => done?.(error));
      this.destroy(error);
      return false;
    }
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.#writes.push({ bytes, done });
    this.writableLength += bytes.length;
    if (this.#writes.length === 1) this.#flush();
    this.#needsDrain ||= this.writableLength >= highWaterBytes;
    return !this.#needsDrain;
  }

  end(data?: Uint8Array | string): this {
    if (data !== undefined) this.write(data);
    if (this.#state === 'open') this.#state = 'ending';
    this.#plan();
    return this;
  }

  destroySoon(): void {
    this.#closesAtEnd = true;
    this.end();
  }

  destroy(error?: Error): this {
    if (this.destroyed) return this;
    this.destroyed = true;
    this._handle?.close();
    this._handle = null;
    this.#thread.post(() => {
      for (const { done } of this.#writes.splice(0)) done?.(error ?? systemError('ECANCELED', 'write'));
      if (error !== undefined) this.emit('error', error);
      this.emit('close', error !== undefined);
    });
    return this;
  }

  readonly #plan = (): void => {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#thread.post(this.#poll);
  };

  readonly #poll = (): void => {
    this.#isDue = false;
    const endpoint = this._handle?.endpoint;
    if (endpoint?.peer === undefined) return;
    const reads = !this.#isPaused && !this.#hasReadEnd;
    // Node does not hear of a socket that it neither reads nor writes.
    if (endpoint.isReset && (reads || this.#writes.length > 0 || this.#state === 'ending')) return void this.destroy(systemError('ECONNRESET', 'read'));
    this.#flush();
    if (reads && endpoint.hasBytes) this.#read(endpoint);
    else if (reads && endpoint.isAtEnd) this.#readEnd();
    if (this.#state === 'ending' && this.#writes.length === 0) {
      this.#state = 'ended';
      endpoint.shutDown();
    }
    if (this.#state === 'ended' && (this.#closesAtEnd || this.#hasReadEnd)) this.destroy();
    return undefined;
  };

  #flush(): void {
    const { endpoint } = this._handle!;
    if (endpoint.isReset && this.#writes.length > 0) return void this.destroy(systemError('EPIPE', 'write'));
    for (let first = this.#writes[0]; first !== undefined; first = this.#writes[0]) {
      const taken = endpoint.write(first.bytes);
      this.writableLength -= taken;
      first.bytes = first.bytes.subarray(taken);
      if (first.bytes.length > 0) return undefined;
      const { done } = this.#writes.shift()!;
      if (done !== undefined) this.#thread.post(done);
    }
    if (this.#needsDrain) this.#thread.post(() => this.emit('drain'));
    this.#needsDrain = false;
    return undefined;
  }

  #read(endpoint: Endpoint): void {
    const target = this.#target;
    if (target === undefined) {
      if (this.listenerCount('data') === 0) return;
      this.emit('data', endpoint.read(readBytesMax));
    } else {
      const bytes = endpoint.read(target.length);
      target.set(bytes);
      if (this.#onread!.callback(bytes.length, target) === false) this.#isPaused = true;
      this.#nextTarget();
    }
    if (endpoint.hasBytes || endpoint.isAtEnd) this.#plan();
  }

  #nextTarget(): void {
    const buffer = this.#onread?.buffer;
    this.#target = typeof buffer === 'function' ? buffer() : buffer;
  }

  #readEnd(): void {
    this.#hasReadEnd = true;
    this.emit('end');
    if (!this.allowHalfOpen) this.end();
  }
}

class Server extends EventEmitter {
  _handle: { onconnection: (errno: number, handle: Handle) => void } | null = null;
  readonly #thread = running();
  #address = '';

  listen({ port }: { port: number }): this {
    const thread = this.#thread;
    thread.assertAlive();
    const { machine, sockets } = thread.process;
    const { listeners } = machine.site.network;
    const address = `${machine.ip}:${port}`;
    if (listeners.has(address)) {
      thread.post(() => this.emit('error', systemError('EADDRINUSE', 'listen')));
      return this;
    }
    this.#address = address;
    this._handle = { onconnection: (_, handle) => this.emit('connection', new Socket({ handle })) };
    sockets.add(this);
    // Nobody can connect before the owner has heard that it listens.
    thread.post(() => this.emit('listening'));
    listeners.set(address, (endpoint) => {
      const handle = new Handle(endpoint, sockets);
      thread.post(() => (this._handle === null ? handle.close() : this._handle.onconnection(0, handle)));
    });
    return this;
  }

  close(): void {
    this.abandon();
    this.#thread.post(() => this.emit('close'));
  }

  abandon(): void {
    const { machine, sockets } = this.#thread.process;
    if (sockets.delete(this)) machine.site.network.listeners.delete(this.#address);
    this._handle = null;
  }
}

function connect({ host, port, ...options }: { host: string; port: number; onread?: OnReadOpts }): Socket {
  const thread = running();
  thread.assertAlive();
  const { machine, sockets } = thread.process;
  const endpoint = machine.site.network.connect(machine.ip, { ip: host, port }, (isAccepted) => {
    thread.post(() => {
      if (!isAccepted) socket.destroy(systemError('ECONNREFUSED', 'connect'));
      else if (!socket.destroyed) socket.emit('connect');
    });
    endpoint.onChange();
  });
  const socket = new Socket({ ...options, handle: new Handle(endpoint, sockets) });
  thread.connections.push(socket._handle!);
  return socket;
}

export const net = { Socket, connect, createServer: () => new Server(), isIP, isIPv4, isIPv6 };

/** A stream whose writes all end at once, which is the only kind that a node makes. Node's own would call back outside the simulation. */
export abstract class Duplex extends EventEmitter {
  destroyed = false;
  readonly writableLength = 0;

  abstract _write(chunk: Uint8Array, encoding: string, done: Done): void;
  abstract _destroy(error: Error | null, done: Done): void;

  write(chunk: Uint8Array, done?: Done): boolean {
    if (this.destroyed) return true;
    // As Node's streams do.
    const buffer = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    this._write(buffer, 'buffer', () => { if (done !== undefined) running().realm.inside.queueMicrotask(done); });
    return true;
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this._destroy(null, () => running().realm.inside.queueMicrotask(() => this.emit('close')));
  }

  end() {}
  cork() {}
  uncork() {}
  pause() {}
  resume() {}
}
