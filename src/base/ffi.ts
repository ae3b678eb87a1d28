/**
 * Calls functions of the system and of Node's event loop that Node does not offer, through `node:ffi`, which Node has from
 * version 26.9 on. Each is declared here with its signature, and OpenSSL's in socket/wire/tls/openssl.ts.
 *
 * Every function has an argument of the type `pointer` below, or else at least four arguments, some of which may mean nothing to it. Otherwise
 * V8 compiles a direct call in the background, and the process crashes if the thread ends meanwhile (Node 26.10).
 */
export type Ffi = typeof import('node:ffi');

let loaded: Ffi | undefined;
let isLoaded = false;

/** Returns the module, or undefined if Node does not have it or the system is not Linux, on which the numbers in such calls differ. */
export function linuxFfi(): Ffi | undefined {
  if (!isLoaded && process.platform === 'linux') loaded = load();
  isLoaded = true;
  return loaded;
}

/** Loads the module without the warning that it is experimental, which does not help those who run a server. */
function load(): Ffi | undefined {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    return process.getBuiltinModule('node:ffi') as Ffi | undefined;
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** To C this type is a pointer like any other. Node calls such functions through libffi, in some 170 ns: half the time of four plain arguments. */
export const pointer = 'function';

const fourNumbers = ['int32', 'int32', 'int32', 'int32'] as const;

/** The functions that serve sockets. Each thread opens its own. */
export type SocketCalls = ReturnType<typeof openSocketCalls>;

export function openSocketCalls(ffi: Ffi) {
  const { close, dup, shutdown, socketpair, mmap, munmap } = ffi.dlopen(null, {
    close: { arguments: fourNumbers, return: 'int32' },
    dup: { arguments: fourNumbers, return: 'int32' },
    shutdown: { arguments: fourNumbers, return: 'int32' },
    socketpair: { arguments: ['int32', 'int32', 'int32', 'buffer'], return: 'int32' },
    mmap: { arguments: ['pointer', 'uint64', 'int32', 'int32', 'int32', 'int64'], return: 'pointer' },
    munmap: { arguments: ['pointer', 'uint64', 'int32', 'int32'], return: 'int32' },
  }).functions;
  return {
    close: (descriptor: number): number => close(descriptor, 0, 0, 0),
    dup: (descriptor: number): number => dup(descriptor, 0, 0, 0),
    shutdown: (socket: number, how: number): number => shutdown(socket, how, 0, 0),
    socketpair,
    mmap,
    munmap,
  };
}

export type AcceptCalls = ReturnType<typeof openAcceptCalls>;

export function openAcceptCalls(ffi: Ffi) {
  const { __errno_location: errnoLocation, ...calls } = ffi.dlopen(null, {
    __errno_location: { arguments: [pointer], return: 'pointer' },
    accept4: { arguments: ['int32', pointer, 'pointer', 'int32'], return: 'int32' },
    fcntl: { arguments: fourNumbers, return: 'int32' },
    getsockname: { arguments: ['int32', pointer, 'pointer'], return: 'int32' },
    inet_ntop: { arguments: ['int32', pointer, 'pointer', 'uint32'], return: 'void' },
    setsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'uint32'], return: 'int32' },
  }).functions;
  const errnoAddress = errnoLocation(0n);
  return {
    ...calls,
    /** Returns the error of the call that has just failed, negative. */
    errno: (): number => -ffi.getInt32(errnoAddress),
  };
}

export function openOptionCalls(ffi: Ffi) {
  return ffi.dlopen(null, {
    getsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'buffer'], return: 'int32' },
    setsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'uint32'], return: 'int32' },
  }).functions;
}

/** epoll_create1 takes flags alone. */
export function openEpollCalls(ffi: Ffi) {
  return ffi.dlopen(null, {
    epoll_create1: { arguments: fourNumbers, return: 'int32' },
    epoll_ctl: { arguments: ['int32', 'int32', 'int32', 'pointer'], return: 'int32' },
    epoll_wait: { arguments: ['int32', 'pointer', 'int32', 'int32'], return: 'int32' },
  }).functions;
}

/** io_setup, io_destroy and io_submit, which have other numbers on x86-64 than elsewhere. */
export function openBatchCalls(ffi: Ffi) {
  const [setupNumber, submitNumber] = process.arch === 'x64' ? [206, 209] : [0, 2];
  const { syscall } = ffi.dlopen(null, { syscall: { arguments: ['int32', 'uint64', 'int32', 'pointer'], return: 'int32' } }).functions;
  return {
    /** Returns the address of a context for so many requests. */
    setup(requestCount: number): bigint {
      const context = new BigUint64Array(new ArrayBuffer(8));
      const address = ffi.getRawPointer(context);
      using library = ffi.dlopen(null, { syscall: { arguments: ['int32', 'uint32', 'pointer', 'int32'], return: 'int32' } });
      if (library.functions.syscall(setupNumber, requestCount, address, 0) !== 0) throw new Error('the system does not allow io_submit');
      return context[0]!;
    },
    destroy: (context: bigint): number => syscall(setupNumber + 1, context, 0, 0n),
    submit: (context: bigint, count: number, list: bigint): number => syscall(submitNumber, context, count, list),
  };
}

/** The functions that wake a thread which sleeps in the kernel: eventfd(count, flags), and eventfd_write(descriptor, count). */
export function openEventCalls(ffi: Ffi) {
  return ffi.dlopen(null, {
    eventfd: { arguments: fourNumbers, return: 'int32' },
    eventfd_write: { arguments: ['int32', pointer], return: 'int32' },
  }).functions;
}

/** io_uring_enter(ring, submitted, awaited, flags). The C library has no functions for io_uring, so they are called by their numbers. */
export function openUringEnter(ffi: Ffi): (ring: number, submitted: number, awaited: number, flags: number) => number {
  const { syscall } = ffi.dlopen(null, {
    syscall: { arguments: ['int32', 'int32', 'int32', 'int32', 'int32', pointer], return: 'int32' },
  }).functions;
  return (ring, submitted, awaited, flags) => syscall(426, ring, submitted, awaited, flags, 0n);
}

/** io_uring_setup(entries, parameters). Returns the descriptor of the ring, or -1. */
export function uringSetup(ffi: Ffi, entries: number, parameters: Uint32Array): number {
  using library = ffi.dlopen(null, { syscall: { arguments: ['int32', 'uint32', 'pointer', 'int32'], return: 'int32' } });
  return library.functions.syscall(425, entries, ffi.getRawPointer(parameters), 0);
}

/** io_uring_register(ring, operation, argument, count). Returns less than 0 if it failed. */
export function uringRegister(ffi: Ffi, ring: number, operation: number, argument: NodeJS.ArrayBufferView, count: number): number {
  using library = ffi.dlopen(null, { syscall: { arguments: ['int32', 'int32', 'int32', 'pointer', 'uint32'], return: 'int32' } });
  return library.functions.syscall(427, ring, operation, ffi.getRawPointer(argument), count);
}

/**
 * preadv2(file, parts, part count, position, flags), which can be told not to wait for the disk; and cachestat(file, range, result), which tells
 * what the system has in memory of a part of a file, from Linux 6.5 on. The C library has no function for the latter.
 */
export function openReadCalls(ffi: Ffi) {
  const { preadv2, syscall } = ffi.dlopen(null, {
    preadv2: { arguments: ['int32', 'pointer', 'int32', 'int64', 'int32'], return: 'int64' },
    syscall: { arguments: ['int32', 'int32', 'pointer', 'pointer', 'uint32'], return: 'int32' },
  }).functions;
  return { preadv2, cachestat: (file: number, range: bigint, result: bigint): number => syscall(451, file, range, result, 0) };
}

/** The functions of libuv that tell what Node's event loop has to do. Each takes the loop alone. */
export function openLoopCalls(ffi: Ffi) {
  return ffi.dlopen(null, {
    uv_backend_fd: { arguments: [pointer], return: 'int32' },
    uv_backend_timeout: { arguments: [pointer], return: 'int32' },
    uv_now: { arguments: [pointer], return: 'uint64' },
    uv_update_time: { arguments: [pointer], return: 'void' },
  }).functions;
}
