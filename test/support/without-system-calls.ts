/**
 * `node without-system-calls.ts [--kill] NUMBERS COMMAND ...`: becomes the command, for which the kernel refuses the system calls with these
 * numbers, separated by commas. So does a container whose seccomp profile does not know them. With `--kill` such a call ends the process,
 * as under systemd's SystemCallFilter.
 */
import { endianness } from 'node:os';
import { linuxFfi } from '../../src/base/ffi.ts';

/** Of linux/prctl.h, linux/seccomp.h and linux/filter.h. */
const [setSeccomp, setNoNewPrivileges, filterMode] = [22, 38, 2];
const [loadWord, returnValue, jumpIfEqual] = [0x20, 0x06, 0x15];
const [allowed, notPermitted, killProcess] = [0x7fff_0000, 0x0005_0001, 0x8000_0000];

/** Whether this host can do so. */
export const canForbidCalls = linuxFfi() !== undefined && endianness() === 'LE' && typeof process.execve === 'function';

/** Returns a filter's instructions: a code, how many to pass over if it is true or false, and a value. */
function filterOf(calls: readonly number[], verdict: number): Buffer {
  const instructions = [
    [loadWord, 0, 0, 0],
    ...calls.map((call, i) => [jumpIfEqual, calls.length - i, 0, call]),
    [returnValue, 0, 0, allowed],
    [returnValue, 0, 0, verdict],
  ] as const;
  const bytes = Buffer.alloc(instructions.length * 8);
  for (const [i, [code, ifTrue, ifFalse, value]] of instructions.entries()) {
    bytes.writeUInt16LE(code, i * 8);
    bytes.writeUInt8(ifTrue, i * 8 + 2);
    bytes.writeUInt8(ifFalse, i * 8 + 3);
    bytes.writeUInt32LE(value, i * 8 + 4);
  }
  return bytes;
}

/** Has the kernel refuse these calls to this thread, and to whatever it becomes. */
function forbid(calls: readonly number[], verdict: number): void {
  const ffi = linuxFfi()!;
  using library = ffi.dlopen(null, { prctl: { arguments: ['int32', 'uint64', 'uint64', 'uint64', 'uint64'], return: 'int32' } });
  const { prctl } = library.functions;
  const filter = filterOf(calls, verdict);
  const program = Buffer.alloc(16);
  program.writeUInt16LE(filter.length / 8);
  program.writeBigUInt64LE(ffi.getRawPointer(filter), 8);
  const isDone = prctl(setNoNewPrivileges, 1n, 0n, 0n, 0n) === 0 && prctl(setSeccomp, BigInt(filterMode), ffi.getRawPointer(program), 0n, 0n) === 0;
  if (!isDone) throw new Error('the kernel takes no filter of system calls');
}

if (import.meta.main) {
  const kills = process.argv[2] === '--kill';
  const [calls, command, ...args] = process.argv.slice(kills ? 3 : 2) as [string, string, ...string[]];
  forbid(calls.split(',').map(Number), kills ? killProcess : notPermitted);
  process.execve!(command, [command, ...args], process.env);
}
