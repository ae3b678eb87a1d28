/** Stops the start if directives for forming a cluster or for forwarding could not have their effect. */
import { type ConfigValues, options } from '../../config/options.ts';
import { StartError } from '../../lifecycle/start-error.ts';

/** Throws StartError. */
export function checkClusterDirectives(values: ConfigValues): void {
  const hasSeeds = values['cluster-seeds'].length > 0;
  if (values['cluster-forward'] && !values['cluster-enabled']) throw new StartError('cluster-forward needs cluster-enabled yes');
  if (hasSeeds && !values['cluster-enabled']) throw new StartError('cluster-seeds needs cluster-enabled yes');
  if (!hasSeeds && (values['cluster-replicas'] > 0 || values['cluster-primaries'] !== options['cluster-primaries'].fallback)) {
    throw new StartError('cluster-primaries and cluster-replicas need cluster-seeds');
  }
  const mayLogIn = values.requirepass === '' || values.masterauth !== '' || values['tls-auth-clients-user'] !== 'off';
  if (values['cluster-replicas'] > 0 && !mayLogIn) throw new StartError('cluster-replicas with requirepass needs masterauth, with which replicas log in at their primaries');
}
