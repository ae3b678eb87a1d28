/** A primary dies at some step of a replica's full sync, and sometimes the replica does too. */
import { fail } from '../violation.ts';
import type { Scene } from './faults.ts';
import type { Task } from './world.ts';

const steps = [/^Full resync from/, /Flushing old data|Finished with/, /Loading DB in memory|Finished with/];
const syncMsMax = 5000;

export function* killDuringSync({ world, pairs, isAlone }: Scene): Task {
  const { scheduler, plan } = world;
  const { primary, replica } = scheduler.pick(pairs);
  if (replica === undefined) return;
  const hadKeys = isAlone && (yield* replica.info('keyspace'))['db0'] !== undefined;
  const step = scheduler.pick(steps);
  const victims = scheduler.chance(0.3) ? [primary, replica] : [primary];
  const sync = { isCut: false, endMs: world.nowMs + syncMsMax };
  const kill = (): void => {
    sync.isCut = true;
    for (const node of victims) {
      node.downMs = plan.timeoutMs * scheduler.spread(0.2, 4);
      node.process?.end('kill -9');
    }
  };
  replica.onLine = (message) => {
    if (!step.test(message)) return;
    replica.onLine = undefined;
    if (!message.includes('Finished') && step !== steps[0])
      scheduler.count('primary killed after the old data was freed');
    scheduler.after(scheduler.spread(0.01, 5), kill);
  };
  // After a crash, a replica with an AOF does not know its offset.
  replica.process?.end('kill -9');
  while (!sync.isCut && world.nowMs < sync.endMs) yield* world.sleep(1);
  replica.onLine = undefined;
  if (!hadKeys || plan.topology !== 'group' || plan.directives['appendonly'] !== 'yes') return;
  // Members would elect an empty copy if all others said that they were empty too.
  for (let count = 0; count < 10; count++) {
    const status = String(yield* replica.ask(['GROUP', 'TELL']));
    if (status.includes('"hasKeys":false'))
      fail('acknowledged', `${replica.name} counts as empty during its full sync`);
  }
}
