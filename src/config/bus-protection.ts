/** The rule of cluster-bus-port-protected-mode: only TLS keeps strangers off the cluster bus. */
import type { ConfigValues, OptionName } from './options.ts';

export const openBusAtStart =
  'cluster-bus-port-protected-mode is enabled but tls-cluster is disabled, so anybody who reaches the bus port could ' +
  "join the cluster: set 'tls-cluster yes', or 'cluster-bus-port-protected-mode no' if a firewall guards the port";

/** Why CONFIG SET cannot change an option, if the bus would be open afterwards. */
export const openBusRefusals: Partial<Record<OptionName, string>> = {
  'cluster-bus-port-protected-mode': "can't enable cluster-bus-port-protected-mode while tls-cluster is disabled",
  'tls-cluster': "can't disable tls-cluster while cluster-bus-port-protected-mode is enabled",
};

export function lacksBusProtection(values: ConfigValues): boolean {
  return values['cluster-enabled'] && values['cluster-bus-port-protected-mode'] && !values['tls-cluster'];
}
