import { describe, expect, it } from 'vitest';
import { memoryReturn, residentBytesOf } from '../../../src/base/system-memory.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';

const MB = 2 ** 20;

describe.runIf(memoryReturn() !== undefined)('the pages that a burst has used', () => {
  it('leave a ring once it is empty, and no sooner', () => {
    const producer = Ring.create(4 * MB);
    const consumer = new Ring(producer.memory, 'consumer');
    for (const filling of [7, 9]) {
      const at = producer.reserve(2 * MB);
      producer.u8.fill(filling, at * 4, at * 4 + 2 * MB);
      producer.commit(at, 2 * MB);
      producer.publish();
      producer.shrink();
      expect(residentBytesOf([producer.memory])).toBeGreaterThan(1.9 * MB);
      expect(consumer.next()).toBe(at);
      expect(consumer.u8[at * 4 + MB]).toBe(filling);
      consumer.advance(at);
      consumer.release();
      producer.shrink();
      expect(residentBytesOf([producer.memory])).toBeLessThan(MB / 2);
    }
  });

  it('leave an effect log once all of it is consumed, and no sooner', () => {
    const log = EffectLog.create(4 * MB, LogControl.create('no'), { published: () => undefined, interrupt: () => undefined });
    new EffectWriter(log).raw(Buffer.alloc(3 * MB, 7), 0, 3 * MB);
    log.shrink();
    const end = log.publish();
    log.setConsumed(end - 1);
    log.shrink();
    expect(log.ring[2 * MB]).toBe(7);
    log.setConsumed(end);
    log.shrink();
    expect(residentBytesOf([log.ring])).toBeLessThan(MB / 2);
    expect(log.written).toBe(3 * MB);
  });
});
