/** Effects that were held back stand in a log as if they had been written there. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import type { Effects } from '../../../src/effects/effects.ts';
import { LeaseEffects } from '../../../src/effects/lease-effects.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { Draft } from '../../../src/shard/draft.ts';
import { takePublished } from '../effects/effect-bytes.ts';

function twoLogs(): EffectWriter[] {
  const control = LogControl.create();
  return [0, 1].map(() => {
    const log = EffectLog.create(1 << 19, control);
    log.switchFile(1, 1);
    return new EffectWriter(log);
  });
}

/** Writes the same few effects, in any databases, to all of `targets`. */
function writeSome(random: Random, ...targets: Effects[]): void {
  for (let left = random.below(4); left > 0; left--) {
    const [db, value, number] = [random.below(3), Buffer.alloc(random.below(20) === 0 ? 70_000 : random.below(40), left), random.below(2 ** 30) * -999];
    for (const effects of targets) {
      effects.command(db, 'SET', 3);
      effects.text('k\u00ff');
      effects.bytes(value, 0, value.length);
      effects.integer(number);
    }
  }
}

function written(logs: readonly EffectWriter[]): string[] {
  for (const writer of logs) writer.publish();
  return logs.map(({ log }) => takePublished(log).toString('latin1'));
}

test('a draft becomes a transaction of one log, or the beginning of one of several', () => {
  const [random, draft, wanted, given] = [new Random(1), new Draft(), twoLogs(), twoLogs()];
  for (let id = 1; id <= 200; id++) {
    if (random.below(2) === 0) {
      wanted[0]!.beginTransaction();
      writeSome(random, wanted[0]!, draft);
      wanted[0]!.endTransaction();
      draft.moveTo(given[0]!);
    } else {
      const [whole, widened] = [new LeaseEffects([0, 1], wanted, id), new LeaseEffects([0, 1], given, id)];
      writeSome(random, whole, draft);
      widened.append(structuredClone(draft.leave()));
      writeSome(random, whole, widened);
      for (const effects of [whole, widened]) effects.end();
    }
    expect(written(given)).toEqual(written(wanted));
  }
});
