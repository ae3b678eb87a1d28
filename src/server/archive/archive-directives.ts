/** Checks that the directives of the archive fit the others. */
import type { ConfigValues } from '../../config/options.ts';
import { StartError } from '../../lifecycle/start-error.ts';

/** Throws StartError. */
export function checkArchiveDirectives(values: ConfigValues): void {
  for (const name of ['archive-standby', 'archive-restore-if-empty'] as const) {
    if (!values[name]) continue;
    if (values['archive-url'] === '') throw new StartError(`${name} yes needs archive-url`);
    if (values['cluster-enabled']) throw new StartError(`${name} and cluster-enabled exclude each other: "tessera restore --into" restores a cluster`);
  }
  if (values['archive-standby'] && (values.group.length > 0 || values.replicaof !== undefined)) {
    throw new StartError('archive-standby excludes group and replicaof, since a standby follows the archive');
  }
}
