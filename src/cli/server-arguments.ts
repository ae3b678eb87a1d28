/** How `tessera memory`, `tessera keys` and their like are told their one server: by HOST:PORT with redis-cli's options, or by a URL. */
import { endpointOf, type Environment } from './arguments.ts';
import type { Endpoint } from './connect.ts';
import type { AccessValues } from './server-url.ts';
import { UsageError } from './usage.ts';

/** Throws UsageError. */
export function serverOf(positionals: readonly string[], values: AccessValues, environment: Environment): Endpoint {
  if (positionals.length !== 1) throw new UsageError('it takes one server, such as HOST:6379 or redis://HOST:6379');
  return endpointOf(positionals[0]!, values, environment['REDISCLI_AUTH']);
}
