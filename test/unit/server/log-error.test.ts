import { expect, test } from 'vitest';
import { defaultValues } from '../../../src/config/options.ts';
import { Services } from '../../../src/server/doors/services.ts';

/** Stands for the parts of a node that play no role: each property is another such part, and calls have no effect. */
const inert: object = new Proxy(() => undefined, { get: (_, name) => (name === Symbol.toPrimitive ? () => 0 : inert) });
const partsWith = (own: object): never => Object.setPrototypeOf(own, inert) as never;

test('writes are accepted again if the AOF recovers after a turn has begun, since no other turn may follow', () => {
  const logControl = { refusal: 28, second: 0 };
  const refusals = { unsaved: '', set: (change: object) => Object.assign(refusals, change) };
  const config = partsWith({ values: defaultValues(), userLines: [] });
  const services = new Services(partsWith({ config, logControl, door: partsWith({ refusals }) }), partsWith({}));
  services.beforeTurn();
  expect(refusals.unsaved).toMatch(/^MISCONF /);
  logControl.refusal = 0;
  services.afterReplies();
  expect(refusals.unsaved).toBe('');
});
