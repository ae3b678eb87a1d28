/** What belongs to a door's thread as a whole: its wire, its heap, and its rehearsal. */
import { threadLogger } from '../../base/logger.ts';
import { setSleeper } from '../../base/sleep.ts';
import { freeStartGarbage } from '../../base/thread-start.ts';
import { watchGarbageCollection } from '../../channel/gc-watch.ts';
import type { SocketDriver } from '../../socket/wire/socket-driver.ts';
import { openDoorWire } from '../open-wire.ts';
import type { RehearsalLength } from '../rehearsal/rehearsal-length.ts';
import { rehearseFor } from '../rehearsal/rehearse-for.ts';
import { type DoorTask, DoorThread } from './door-thread.ts';

export interface DoorThreadTask extends DoorTask {
  /** What serves sockets; undefined for Node's own. */
  readonly driver: SocketDriver['name'] | undefined;
  /** The bell of the last thread that this door has had. */
  readonly bell: number | undefined;
  /** How long the door rehearses before it is ready; undefined if it does not. */
  readonly rehearsal: RehearsalLength | undefined;
}

/** A large script of a job queue takes some 30 ms to compile. */
const scriptsMsMax = 200;

/** Serves until the letter `stop`. */
export async function runDoor(task: DoorThreadTask): Promise<void> {
  const { values, shards } = task;
  const logger = threadLogger(task.loggerPort);
  const wire = task.driver && openDoorWire(task.driver, values, task.bell, logger);
  const thread = new DoorThread(task, wire);
  const { door } = thread;
  const { control } = door.links;
  if (wire !== undefined) {
    wire.onBell = () => door.planTurn();
    control.setDoorBell(task.door, wire.bell);
  }
  freeStartGarbage();
  const model = { values, commandNames: shards.commandNames, control, wire };
  await rehearseFor(task.rehearsal, model, logger);
  if (task.rehearsal !== undefined) door.links.direct?.prepareScripts(scriptsMsMax);
  watchGarbageCollection(thread.stats);
  // The main thread may be waiting for an answer, where it hears of nothing else.
  process.on('exit', () => {
    const answered = new Int32Array(task.answered);
    Atomics.store(answered, 0, -1);
    Atomics.notify(answered, 0);
  });
  setSleeper(door.links.asSleeper());
  await thread.run();
  setSleeper(undefined);
  if (thread.isIdle) await wire?.close();
}
