/** Sends datagrams to unix sockets, which Node cannot do by itself, with three calls of the C library. This works only on Linux. */
const [unixFamily, datagramType, closeOnExec] = [1, 2, 0o2000000];
const [doNotWait, noSignal] = [0x40, 0x4000];

/** Sends `text` to the socket at `path`; a leading `@` marks an abstract socket. Throws an error that says what did not work. */
export function sendDatagram(path: string, text: string): void {
  const ffi = process.getBuiltinModule('node:ffi') as typeof import('node:ffi') | undefined;
  if (ffi === undefined) throw new Error(`Node ${process.version} cannot send datagrams; Node 26.9 and newer can`);
  // Each has at least four arguments, as base/ffi.ts explains.
  using library = ffi.dlopen(null, {
    socket: { arguments: ['int32', 'int32', 'int32', 'int32'], return: 'int32' },
    sendto: { arguments: ['int32', 'buffer', 'uint64', 'int32', 'buffer', 'uint32'], return: 'int64' },
    close: { arguments: ['int32', 'int32', 'int32', 'int32'], return: 'int32' },
  });
  const { socket, sendto, close } = library.functions;
  const [bytes, address] = [Buffer.from(text), socketAddress(path)];
  const file = socket(unixFamily, datagramType | closeOnExec, 0, 0);
  const sentBytes = sendto(file, bytes, BigInt(bytes.length), doNotWait | noSignal, address, address.length);
  close(file, 0, 0, 0);
  if (Number(sentBytes) !== bytes.length) throw new Error(`nobody takes datagrams at ${path}`);
}

/** Returns a sockaddr_un: the family in 16 bits, then the path. A path ends with a zero, and an abstract name begins with one. */
function socketAddress(path: string): Buffer {
  const name = path.startsWith('@') ? `\0${path.slice(1)}` : `${path}\0`;
  return Buffer.concat([Buffer.from([unixFamily, 0]), Buffer.from(name)]);
}
