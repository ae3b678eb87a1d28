/** Sends one command with the first packet of a connection, as far as the system lets it, and prints the answer: `PORT COMMAND`. */
const [port = '', command = ''] = process.argv.slice(2);
const [inet, stream, withFirstPacket] = [2, 1, 0x20000000];

const { functions } = process.getBuiltinModule('node:ffi').dlopen(null, {
  socket: { arguments: ['int32', 'int32', 'int32'], return: 'int32' },
  sendto: { arguments: ['int32', 'buffer', 'uint64', 'int32', 'buffer', 'uint32'], return: 'int64' },
  recv: { arguments: ['int32', 'buffer', 'uint64', 'int32'], return: 'int64' },
});
const address = Buffer.alloc(16);
address.writeUInt16LE(inet);
address.writeUInt16BE(Number(port), 2);
address.set([127, 0, 0, 1], 4);
const request = Buffer.from(`${command}\r\n`);
const answer = Buffer.alloc(64 * 1024);
const descriptor = functions.socket(inet, stream, 0);
functions.sendto(descriptor, request, BigInt(request.length), withFirstPacket, address, address.length);
const byteCount = Number(functions.recv(descriptor, answer, BigInt(answer.length), 0));
process.stdout.write(answer.subarray(0, Math.max(0, byteCount)));
