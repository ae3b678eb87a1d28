/** Finds out at the start what serves clients' sockets, as `socket-driver` asks for, and says so in the log. */
import type { Logger } from '../base/logger.ts';
import type { ConfigValues } from '../config/options.ts';
import { Leash } from '../lifecycle/leash.ts';
import { StartError } from '../lifecycle/start-error.ts';
import { unmapAll } from '../socket/wire/mapped-memory.ts';
import type { SocketDriver } from '../socket/wire/socket-driver.ts';
import { Wire } from '../socket/wire/wire.ts';
import type { Host } from './host.ts';
import { startFailure } from './threads/start-failures.ts';

type DriverName = SocketDriver['name'];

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

/**
 * Opens the wire of a door's thread. `driver` is that of the main thread. The system limits the number of rings, so
 * under `socket-driver auto` a door that gets none uses epoll. Throws a start failure if it gets no driver.
 */
export function openDoorWire(driver: DriverName, values: ConfigValues, bell: number | undefined, logger: Logger): Wire {
  const mayFallBack = driver === 'io_uring' && values['socket-driver'] === 'auto';
  const { wire, reasons } = openFirst(mayFallBack ? [driver, 'epoll'] : [driver], bell);
  if (wire === undefined) {
    unmapAll();
    throw startFailure(`${reasons.join(', ')}; check ulimit -l and fs.aio-max-nr`);
  }
  if (reasons.length > 0) logger.notice(`This I/O thread uses epoll: ${reasons[0]}; check ulimit -l`);
  return wire;
}

/** Opens a wire over the first of these drivers that is to be had, and tells why the others before it are not. */
function openFirst(names: readonly DriverName[], bell?: number): { wire?: Wire; reasons: readonly string[] } {
  const reasons: string[] = [];
  for (const name of names) {
    const wire = Wire.open(name, bell);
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
