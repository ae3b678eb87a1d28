/** The sockets of a front door's thread: from the moment they are handed over, through the TLS handshake, until their positions are free. */
import type { Socket } from 'node:net';
import type { Logger } from '../../base/logger.ts';
import { clientBytes, clientReport } from '../../commands/connection/client-line.ts';
import type { Session } from '../../door/clients/session.ts';
import { DoorClient, type DoorClientParts } from '../../door/threads/door-client.ts';
import type { ClientLetter, ClientReports, DoorFigures } from '../../door/threads/letters.ts';
import { socketOver, takeHandle } from '../../socket/accept.ts';
import { turnAway } from '../../socket/admission.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import { DirectConnection } from '../../socket/direct-connection.ts';
import { feedReader, type Reader, readingFor } from '../../socket/stream-reader.ts';
import { TlsGate } from '../../socket/tls-gate.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Wire } from '../../socket/wire/wire.ts';

export class DoorSockets {
  readonly #wire: Wire | undefined;
  readonly #parts: DoorClientParts;
  readonly #gate: TlsGate;
  /** The serial numbers of the clients that are shaking hands, by the socket below the TLS socket. */
  readonly #handshaking = new Map<Socket, number>();
  /** The sockets for which the main thread has yet to open a session, by serial number. Nothing is read from them. */
  readonly #waiting = new Map<number, { readonly socket: Socket; readonly kind: ConnectionKind }>();
  readonly #clients = new Map<number, DoorClient>();
  /** The same by position, until that is free. */
  readonly #byPosition = new Map<number, DoorClient>();
  readonly #written = new Set<DoorClient>();
  #receivedBytesGone = 0;
  #writtenBytesGone = 0;

  constructor(wire: Wire | undefined, logger: Logger, parts: Omit<DoorClientParts, 'onClose'>) {
    this.#wire = wire;
    this.#parts = { ...parts, onClose: (client) => this.#forget(client) };
    this.#gate = new TlsGate(logger, {
      welcome: (socket, below, names) => {
        const client = this.#handshaking.get(below)!;
        this.#handshaking.delete(below);
        this.#waiting.set(client, { socket, kind: 'tls' });
        parts.mailbox.post({ kind: 'secured', client, names });
      },
      failed: (below) => {
        const client = this.#handshaking.get(below);
        if (this.#handshaking.delete(below)) this.#lose(client!);
      },
    });
  }

  useTls(settings: TlsSettings | undefined): void {
    this.#gate.use(settings);
  }

  take(client: number, socket: Socket, kind: ConnectionKind): void {
    if (kind !== 'tls') return void this.#waiting.set(client, { socket, kind });
    const handle = takeHandle(socket);
    const below = this.#gate.enter(handle);
    if (below !== undefined) return void this.#handshaking.set(below, client);
    handle.close();
    return this.#lose(client);
  }

  turnAway(client: number, reason: string): void {
    turnAway(this.#waiting.get(client)!.socket, reason);
    this.#waiting.delete(client);
    this.#lose(client);
  }

  read(letter: ClientLetter): void {
    if (letter.kind === 'open') this.#open(letter.client, letter.position);
    else this.#clients.get(letter.client)?.read(letter);
  }

  /** Takes bytes from the main thread for a client. `flush` sends them. */
  append(serial: number, bytes: Uint8Array, start: number, end: number): void {
    const client = this.#clients.get(serial);
    if (client === undefined) return;
    client.append(bytes, start, end);
    this.#written.add(client);
  }

  flush(): void {
    for (const client of this.#written) client.flush();
    this.#written.clear();
  }

  noteProgress(): void {
    for (const client of this.#clients.values()) client.noteProgress();
  }

  lend({ index }: Session): void {
    this.#byPosition.get(index)!.lend();
  }

  /** Tells the main thread that this door has done with a position. */
  release(position: number): void {
    this.#parts.mailbox.post({ kind: 'released', client: this.#byPosition.get(position)!.serial });
    this.#byPosition.delete(position);
  }

  closeAll(): void {
    for (const { connection } of this.#clients.values()) connection.closeNow();
    for (const socket of [...this.#handshaking.keys(), ...Array.from(this.#waiting.values(), (waiting) => waiting.socket)]) socket.destroy();
  }

  reports(nowMs: number): ClientReports {
    return [...this.#clients.values()].filter(({ isHere }) => isHere).map(({ serial, session }) => [serial, clientReport(session!, nowMs), session!.blockedBy]);
  }

  figures(busyPercent: number): DoorFigures {
    const figures = {
      busyPercent, receivedBytes: this.#receivedBytesGone, writtenBytes: this.#writtenBytesGone, largestInputBytes: 0, largestOutputBytes: 0,
      bufferBytes: 0, clientBytes: 0, blockedCount: 0, timeoutCount: 0, watchedKeys: [] as ReadonlySet<string>[],
    };
    for (const { connection: { receivedBytes, input, output }, session, isHere } of this.#clients.values()) {
      figures.receivedBytes += receivedBytes;
      figures.writtenBytes += output.writtenBytes;
      if (!isHere || session === undefined) continue;
      figures.largestInputBytes = Math.max(figures.largestInputBytes, input.length);
      figures.largestOutputBytes = Math.max(figures.largestOutputBytes, output.pendingBytes);
      figures.bufferBytes += input.length + output.pendingBytes;
      figures.clientBytes += clientBytes(session);
      if (session.wait.isBlocked) figures.blockedCount++;
      if ((session.wait.keys?.untilMs ?? 0) > 0) figures.timeoutCount++;
      if (session.watchedKeys.size > 0) figures.watchedKeys.push(session.watchedKeys);
    }
    return figures;
  }

  #open(serial: number, position: number): void {
    const { socket, kind } = this.#waiting.get(serial)!;
    this.#waiting.delete(serial);
    if (socket.destroyed) return this.#lose(serial);
    if (kind !== 'tls' && this.#wire !== undefined) {
      const connection = this.#wire.adopt(socket, kind, '');
      return connection === undefined ? this.#lose(serial) : connection.start(this.#add(new DoorClient(serial, position, connection, this.#parts)));
    }
    let reader: Reader | undefined;
    const served = kind === 'tls' ? socket : socketOver(takeHandle(socket), readingFor(() => reader, this.#parts.readBuffer));
    const connection = new DirectConnection(served, kind, '');
    const client = this.#add(new DoorClient(serial, position, connection, this.#parts));
    served.on('drain', () => client.noteProgress());
    reader = connection.start(client);
    return kind === 'tls' ? feedReader(served, reader) : undefined;
  }

  #add(client: DoorClient): DoorClient {
    this.#clients.set(client.serial, client);
    this.#byPosition.set(client.position, client);
    return client;
  }

  /** Forgets a client that has closed. One that the door has served is released when shards have done with it. */
  #forget(client: DoorClient): void {
    const { connection } = client;
    this.#clients.delete(client.serial);
    this.#receivedBytesGone += connection.receivedBytes;
    this.#writtenBytesGone += connection.output.writtenBytes;
    if (client.session === undefined) this.release(client.position);
  }

  /** Tells of a socket that has ended before it was served. */
  #lose(client: number): void {
    this.#parts.mailbox.post({ kind: 'closed', client });
    this.#parts.mailbox.post({ kind: 'released', client });
  }
}
