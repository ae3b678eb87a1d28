import { expect, test } from 'vitest';
import { Causes, codeOf } from './causes.ts';

test.each([
  ['full disk', 'MISCONF Errors writing', true],
  ['full disk', 'EXECABORT Transaction discarded because of: MISCONF Errors writing', true],
  ['full disk', 'OOM command not allowed', false],
  ['full disk', 'ERR syntax error', false],
  ['partition', 'CLUSTERDOWN The cluster is down', true],
  ['partition', 'MISCONF Errors writing', false],
  ['rolling deploy', 'CLUSTERDOWN The cluster is down', false],
])('%s explains "%s": %s', (cause, error, isExplained) => {
  const causes = new Causes();
  causes.plant(cause);
  expect(causes.explain(codeOf(error), 0)).toBe(isExplained);
});

test('a fault explains no refusal long after the nodes were found well', () => {
  const causes = new Causes();
  causes.plant('full disk');
  causes.settle(1000);
  causes.settle(9000);
  expect([causes.explain('MISCONF', 900), causes.explain('MISCONF', 8000)]).toEqual([true, false]);
});
