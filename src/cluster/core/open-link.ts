/**
 * Connects to another node, unless there is a link to it already or its address is not known. A node that stays away
 * is dialled ever less often. It connects by itself when it is back, and is then dialled at once.
 */
import { NodeFlag } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import type { CoreContext } from './context.ts';
import type { Peer } from './peer.ts';

const pauseGrowth = 1.5;
const firstPauseMs = 20;
/** The longest pause, in node timeouts, and at most. */
const [pauseTime, pauseMsMax] = [1 / 3, 5000];

export function openLink(core: CoreContext, { id, flags, ip, busPort }: NodeInfo): void {
  const isReachable = id !== core.state.myId && (flags & NodeFlag.noAddress) === 0 && ip !== '' && busPort !== 0;
  if (!isReachable || core.peer(id).outLink !== 0 || core.uptimeMs() < core.peer(id).dialAtUptimeMs) return;
  const link = core.addLink(false, id, ip, '');
  core.peer(id).outLink = link.id;
  core.outputs.push({ do: 'connect', link: link.id, ip, port: busPort });
}

/** Called when the link to a node has ended, or could not be opened. */
export function delayNextDial(core: CoreContext, peer: Peer): void {
  peer.dialAtUptimeMs = core.uptimeMs() + peer.dialPauseMs;
  const longestMs = Math.min(pauseMsMax, core.settings.nodeTimeoutMs * pauseTime);
  peer.dialPauseMs = Math.min(longestMs, Math.max(firstPauseMs, peer.dialPauseMs * pauseGrowth));
}
