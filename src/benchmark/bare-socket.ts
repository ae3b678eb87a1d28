/**
 * Blocking sockets to 127.0.0.1, through the C library and OpenSSL. With Node's sockets, the load generator would take
 * more CPU time than the servers.
 */
import { linuxFfi, openEpollCalls, openSocketCalls, pointer } from '../base/ffi.ts';
import { add, dataWord, eventWords, readable } from '../socket/wire/epoll.ts';
import { checked, openSsl } from '../socket/wire/tls/openssl.ts';

const ffi = linuxFfi();
if (ffi === undefined) throw new Error('the load generator needs Linux and Node 26.9 or newer');
export const addressOf = ffi.getRawPointer;

const { close } = openSocketCalls(ffi);
const epoll = openEpollCalls(ffi);
const calls = ffi.dlopen(null, {
  socket: { arguments: ['int32', 'int32', 'int32', pointer], return: 'int32' },
  connect: { arguments: ['int32', pointer, 'uint32'], return: 'int32' },
  setsockopt: { arguments: ['int32', 'int32', 'int32', pointer, 'uint32'], return: 'int32' },
  read: { arguments: ['int32', pointer, 'uint32'], return: 'int32' },
  write: { arguments: ['int32', pointer, 'uint32'], return: 'int32' },
  ppoll: { arguments: [pointer, 'uint32', 'pointer', 'pointer'], return: 'int32' },
}).functions;
/** Opened on first use, since not every build of Node exports OpenSSL. */
let ssl: ReturnType<typeof openTlsClient>;

const [ipv4, streamType, tcpLevel, noDelay] = [2, 1, 6, 1];
const eventsMax = 256;

export class BareSocket {
  readonly descriptor = calls.socket(ipv4, streamType, 0, 0n);
  readonly #tls: bigint | undefined;

  constructor(port: number, overTls: boolean) {
    if (this.descriptor < 0) throw new Error('no more sockets can be opened: raise ulimit -n');
    // The socket gets no timeouts, with which any signal would make a call fail.
    calls.setsockopt(this.descriptor, tcpLevel, noDelay, Int32Array.of(1), 4);
    const address = Buffer.from([ipv4, 0, port >> 8, port & 255, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0]);
    if (calls.connect(this.descriptor, address, address.length) !== 0) throw new Error(`no connection to port ${port}`);
    if (!overTls) return;
    ssl ??= openTlsClient();
    this.#tls = ssl.SSL_new(ssl.context);
    ssl.SSL_set_fd(this.#tls, this.descriptor);
    checked(ssl.SSL_connect(this.#tls));
  }

  write(source: bigint, length: number): void {
    const written =
      this.#tls === undefined ? calls.write(this.descriptor, source, length) : ssl.SSL_write(this.#tls, source, length);
    if (written <= 0) throw new Error('the server has closed a connection');
    if (written < length) this.write(source + BigInt(written), length - written);
  }

  read(target: bigint, roomBytes: number): number {
    const length =
      this.#tls === undefined
        ? calls.read(this.descriptor, target, roomBytes)
        : ssl.SSL_read(this.#tls, target, roomBytes);
    if (length <= 0) throw new Error('the server has closed a connection');
    return length;
  }

  close(): void {
    if (this.#tls !== undefined) ssl.SSL_free(this.#tls);
    close(this.descriptor);
  }
}

/** Tells which sockets are readable, by numbers that the caller has given them. A closed socket is forgotten. */
export class Readiness {
  readonly #descriptor = epoll.epoll_create1(0, 0, 0, 0);
  readonly #event = new Int32Array(eventWords);
  readonly #events = new Int32Array(eventsMax * eventWords);
  readonly #eventsAddress = addressOf(this.#events);
  /** Seconds and nanoseconds, of 64 bits each. */
  readonly #timeout = new Int32Array(new ArrayBuffer(16));
  readonly #timeoutAddress = addressOf(this.#timeout);
  /** A `struct pollfd`. */
  readonly #polled = Int32Array.of(this.#descriptor, readable);

  watch({ descriptor }: BareSocket, number: number): void {
    this.#event[0] = readable;
    this.#event[dataWord] = number;
    epoll.epoll_ctl(this.#descriptor, add, descriptor, this.#event);
  }

  /** Waits for up to `ms`, which has to be below a second. Returns how many sockets are readable. */
  wait(ms: number): number {
    // epoll_wait takes whole milliseconds, and epoll_pwait2 is missing in musl and before glibc 2.35.
    if (ms > 0 && ms < 1) {
      this.#timeout[2] = ms * 1e6;
      if (calls.ppoll(this.#polled, 1, this.#timeoutAddress, 0n) <= 0) return 0;
    }
    return epoll.epoll_wait(this.#descriptor, this.#eventsAddress, eventsMax, Math.floor(ms));
  }

  numberAt(index: number): number {
    return this.#events[index * eventWords + dataWord]!;
  }

  close(): void {
    close(this.#descriptor);
  }
}

function openTlsClient() {
  const functions = {
    ...openSsl(),
    ...ffi!.dlopen(null, {
      TLS_client_method: { arguments: [pointer], return: 'pointer' },
      SSL_set_fd: { arguments: [pointer, 'int32'], return: 'int32' },
      SSL_connect: { arguments: [pointer], return: 'int32' },
    }).functions,
  };
  return { ...functions, context: functions.SSL_CTX_new(functions.TLS_client_method(0n)) };
}
