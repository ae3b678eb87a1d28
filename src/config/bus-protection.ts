/** The rule of cluster-bus-port-protected-mode: only TLS keeps strangers off the cluster bus. */
import { isLoopback } from '../base/is-loopback.ts';
import type { ConfigValues, OptionName } from './options.ts';

const remedy = "set 'tls-cluster yes', or 'cluster-bus-port-protected-mode no' if a firewall guards the port";

export const openBusAtStart =
  'cluster-bus-port-protected-mode is enabled but tls-cluster is disabled, so anybody who reaches the bus port could ' +
  `join the cluster: ${remedy}`;

/** Why CONFIG SET cannot change an option, if the bus would be open afterwards. */
export const openBusRefusals: Partial<Record<OptionName, string>> = {
  'cluster-bus-port-protected-mode': "can't enable cluster-bus-port-protected-mode while tls-cluster is disabled",
  'tls-cluster': "can't disable tls-cluster while cluster-bus-port-protected-mode is enabled",
};

export function lacksBusProtection(values: ConfigValues): boolean {
  return values['cluster-enabled'] && values['cluster-bus-port-protected-mode'] === 'yes' && !values['tls-cluster'];
}

/** Whether the bus is only for nodes on this host, since nothing says that it is safe from strangers. */
function isBusLocal(values: ConfigValues): boolean {
  return values['cluster-bus-port-protected-mode'] === 'auto' && values['protected-mode'] && !values['tls-cluster'];
}

/** Returns why the bus takes no node at this address; undefined if it does. */
export function busRefusal(values: ConfigValues, ip: string): string | undefined {
  if (!isBusLocal(values) || isLoopback(ip)) return undefined;
  const risk = 'without TLS anybody who reaches the bus port could join the cluster';
  return `${ip} is no loopback address, and ${risk}: ${remedy}`;
}
