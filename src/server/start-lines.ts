/** What the log of a start tells an operator, beside the lines that it shares with Redis (lifecycle/log-lines.ts). */
import { statfsSync } from 'node:fs';
import type { ConfigValues } from '../config/options.ts';
import { tesseraCommit, tesseraVersion } from '../config/version.ts';
import type { PlannedPort, PlannedSocket } from '../socket/listen-plan.ts';

/** A browser cannot open a wildcard address. */
const loopbacks = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
]);

/** The type that Linux reports for a tmpfs. */
const tmpfsType = 0x01021994;

/** `hostCores` is the number of cores that the process may use. */
export function setupLines(values: Pick<ConfigValues, 'dir' | 'io-threads' | 'shards'>, hostCores: number): string[] {
  const { dir, 'io-threads': doors, shards } = values;
  return [
    `Tessera version=${tesseraVersion}, commit=${tesseraCommit}, node=${process.version}`,
    `Data directory: ${dir}${isInMemory(dir) ? ' (a tmpfs: its files take memory of the host or container)' : ''}`,
    `Cores: of ${hostCores} available, up to ${Math.min(doors, hostCores)} for clients (io-threads ${doors}) ` +
      `and up to ${Math.min(shards, hostCores)} for long commands (shards ${shards})`,
  ];
}

export function listeningLine(sockets: readonly PlannedSocket[]): string {
  return `Listening on ${sockets.map(nameOf).join(', ')}`;
}

/** `ports` are the open HTTP sockets. */
export function pageLine(ports: readonly PlannedPort[], isTls: boolean): string {
  const [first] = ports;
  if (first === undefined) return 'Live page: off (set http-port)';
  const { host } = first.address;
  const url = `${isTls ? 'https' : 'http'}://${hostPort(loopbacks.get(host) ?? host, first.port)}/`;
  return `Live page: ${url}${ports.length > 1 || loopbacks.has(host) ? ` (bound to ${ports.map(nameOf).join(', ')})` : ''}`;
}

function isInMemory(dir: string): boolean {
  try {
    return statfsSync(dir).type === tmpfsType;
  } catch {
    return false;
  }
}

function nameOf(socket: PlannedSocket): string {
  if (socket.kind === 'unix') return `unix:${socket.path}`;
  return `${hostPort(socket.address.host, socket.port)}${socket.kind === 'tls' ? ' (TLS)' : ''}`;
}

function hostPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
