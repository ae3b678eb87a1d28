/** Finds out at the start what serves clients' sockets, as `socket-driver` asks for, and says so in the log. */
import type { Logger } from '../base/logger.ts';
import type { ConfigValues } from '../config/options.ts';
import { Leash } from '../lifecycle/leash.ts';
import { StartError } from '../lifecycle/start-error.ts';
import type { SocketDriver } from '../socket/wire/socket-driver.ts';
import { Wire } from '../socket/wire/wire.ts';
import type { Host } from './host.ts';

/** Returns undefined where Node's own sockets are used. Throws StartError if a driver is asked for and not to be had. */
export function openWire(values: ConfigValues, logger: Logger): Wire | undefined {
  const wanted = values['socket-driver'];
  // The server of a test is to start quickly: a driver would pay only after some ten thousand requests.
  if (wanted === 'node' || (wanted === 'auto' && Leash.isThere(process.env))) return undefined;
  const opened = openFirst(wanted === 'auto' ? ['io_uring', 'epoll'] : [wanted]);
  const reason = opened.reasons.join(', ');
  if (opened.wire !== undefined) {
    logger.notice(`Sockets are served through ${opened.wire.driverName}${reason && `: ${reason}`}`);
    return opened.wire;
  }
  if (wanted !== 'auto') throw new StartError(`Can't serve sockets as socket-driver ${wanted} asks for: ${reason}`);
  logger.notice(`Sockets are served through Node: ${reason}`);
  return undefined;
}

/** Opens a wire over the first of these drivers that is to be had, and tells why the others before it are not. */
function openFirst(names: readonly SocketDriver['name'][]): { readonly wire?: Wire; readonly reasons: readonly string[] } {
  const reasons: string[] = [];
  for (const name of names) {
    const wire = Wire.open(name);
    if (wire instanceof Wire) return { wire, reasons };
    if (!reasons.includes(wire)) reasons.push(wire);
  }
  return { reasons };
}

/** Has other threads wake the door where it sleeps. */
export function listenToBell(wire: Wire | undefined, { pool, door }: Pick<Host, 'pool' | 'door'>): void {
  if (wire === undefined) return;
  wire.onBell = () => door.planTurn();
  pool.control.setDoorBell(0, wire.bell);
}
