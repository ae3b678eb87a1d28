/**
 * Keeps the addresses of nodes: this node learns its own ip from nodes that connect to it, and the addresses of others from what
 * they announce.
 */
import type { MessageHeader } from '../bus/message.ts';
import { NodeFlag } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { namedPorts } from './compose.ts';
import type { CoreContext } from './context.ts';
import type { CoreLink } from './output.ts';
import { dialSoon } from './peer.ts';

/**
 * Takes the address at which another node has reached us for our own. If that node did not send a meet, we do so only
 * while no member reaches us at the one that we know, as after a restart at another address. A host with several
 * addresses goes back to the one that it started with, once a member uses that.
 */
export function learnMyIp(core: CoreContext, link: CoreLink, isMeet: boolean): void {
  const { me, settings } = core;
  if (isMeet && link.localIp !== '') core.preferredIp = link.localIp;
  if (settings.address.ip !== '' || link.localIp === '' || link.localIp === me.ip) return;
  const isUsed = core.members().some(({ id }) => core.links.get(core.peer(id).inLink)?.localIp === me.ip);
  const isBetter = link.nodeId !== '' && (!isUsed || link.localIp === core.preferredIp);
  if (!isMeet && me.ip !== '' && !isBetter) return;
  core.change(me.id, { ip: link.localIp });
  core.log('notice', `IP address for this node updated to ${link.localIp}`);
}

/**
 * Updates the address of a sender: it is where the packet comes from, or what the sender announces. A link to another address is
 * closed.
 */
export function updateAddress(core: CoreContext, node: NodeInfo, link: CoreLink, header: MessageHeader): void {
  const peer = core.peer(node.id);
  const ip = header.announcedIp || link.peerIp;
  const ports = namedPorts(core, header);
  if (link.id === peer.outLink || ip === '' || ports.busPort === 0) return;
  if (node.ip === ip && node.port === ports.port && node.tlsPort === ports.tlsPort && node.busPort === ports.busPort) return;
  core.closeLink(peer.outLink);
  dialSoon(peer);
  core.change(node.id, { ip, ...ports, flags: node.flags & ~NodeFlag.noAddress });
  core.log('notice', `Address updated for node ${node.id}, now ${ip}:${ports.port || ports.tlsPort}`);
}
