/** Past fixes of the order of events, taken back or planted anew in today's code. Most are searched for in steady seeds. */
import type { Patch } from '../platform/program.ts';
import type { PastBug } from './past-bugs.ts';
import { features, type Plan } from './plan.ts';

const isWatched = (plan: Plan): boolean => plan.isWatched;

function steady(fix: string, patch: Patch, needs: (plan: Plan) => boolean = features.subscribers): PastBug {
  return { fix, topology: 'steady', faults: [], needs, patches: [patch] };
}

export const orderBugs: Record<string, PastBug> = {
  'doors-differ-in-the-order-of-messages': steady('e969d59c', ['src/channel/position.ts', 'Math.max(place, placeBehind(wholePlace))', 'place']),
  'subscription-overtakes-half-a-batch': steady('98112180',
    ['src/door/dispatcher.ts', "listening === 'begins' || listens ? Behind.batches : Behind.messages", 'Behind.messages']),
  'tracking-overtakes-invalidations': steady('83641ee6',
    ['src/door/dispatcher.ts', 'if (listening !== undefined) return', "if (listening !== undefined && !rows[id]!.name.includes('tracking')) return"]),
  'reply-of-the-door-overtakes-messages': steady('82c932df',
    ['src/door/dispatcher.ts', 'listens && !wait.isAlone ? Behind.messages : undefined', 'undefined']),
  'served-client-overtakes-messages': steady('e15d88ea',
    ['src/shard/waiters.ts', 'this.#stream.tellNewsUpTo(this.#news, message.newsBytes);', '']),
  'later-push-serves-a-waiting-client': steady('f41f0036',
    ['src/shard/wait-order.ts', 'if ((order || shard - this.#parts.index) < 0) return false;', ''], () => true),
  'stream-has-half-a-pipeline': steady('607539ed',
    ['src/door/shards/batches.ts', '(batch.isCrossed ? Trait.crossed : 0)', '(isMarked ? Trait.crossed : 0)'], isWatched),
  'void-round-drops-invalidations': {
    fix: 'b6b2b634', topology: 'group', faults: ['replicas cut off under a quiet cache'],
    needs: (plan) => plan.nodeCount === 3 && plan.witnessCount === 1 && plan.directives['min-sync-replicas'] === 1,
    patches: [['src/door/deliveries.ts', 'this.#news.isVoid = verdict === Verdict.void;', 'if (verdict === Verdict.void) return undefined;']],
  },
  'subscriber-outlives-its-link': {
    topology: 'group', faults: ['broken connections'], needs: (plan) => features.subscribers(plan) && plan.nodeCount === 3,
    patches: [['src/forward/group/client-table.ts', "'linkEnded', '-', 'stranded', 'strand']", "'linkEnded', '-', 'unlinked', 'wake']"]],
  },
};
