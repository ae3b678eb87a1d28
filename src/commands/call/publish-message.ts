/** A message that a shard publishes. */
import { Interest } from '../../channel/audience.ts';
import type { Control } from '../../channel/control.ts';
import { NewsKind, type NewsWriter } from '../../channel/news.ts';
import { countReceivers } from '../../messages/count-receivers.ts';
import type { Arguments } from './asked-elements.ts';

interface Publisher extends Arguments {
  readonly control: Control;
  readonly news: NewsWriter | undefined;
}

/**
 * Publishes argument 2 to the channel in argument 1, and returns how many clients get it. Without an argument 2,
 * argument 1 is for monitors (door/monitors.ts).
 */
export function publishMessage(call: Publisher, isSharded: boolean): number {
  const { audience } = call.control;
  const isForMonitors = call.argc === 2;
  // This is read first, since a door gives its interest up once its new subscriber counts.
  const interested = audience.doorsWith(isForMonitors ? Interest.commands : Interest.messages);
  const count = isForMonitors ? 0 : countReceivers(audience, isSharded, call.bytes, call.offset(1), call.length(1));
  const doors = isForMonitors ? interested : audience.doors | interested;
  const kind = isForMonitors ? NewsKind.commands : isSharded ? NewsKind.shardMessage : NewsKind.message;
  if (doors !== 0) call.news?.to(doors).arguments(kind, call);
  return count;
}
