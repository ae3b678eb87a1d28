/** A few cases of what `npm run fuzz -- --target json-changes` and `json-parsers` run for longer. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { jsonChangesTarget, jsonParsersTarget } from '../../fuzz/json.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';

const caseCount = roundsOf(30);

test.each([jsonChangesTarget, jsonParsersTarget])(`$name holds for ${caseCount} cases (seed ${seed})`, async ({ run }) => {
  for (let i = 0; i < caseCount; i++) await expect(Promise.try(run, new Random(seed + i)), `seed ${seed + i}`).resolves.toBeUndefined();
});
