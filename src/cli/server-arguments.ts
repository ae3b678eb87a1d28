/** How `tessera memory`, `tessera keys` and their like are told their one server: by HOST:PORT with redis-cli's options, or by a URL. */
import type { parseArgs } from 'node:util';
import type { accessOptions, Environment } from './arguments.ts';
import { type Endpoint, endpointOf } from './move/move-arguments.ts';
import { UsageError } from './usage.ts';

export const serverUsage = `SERVER is HOST:PORT, redis://[USER:PASSWORD@]HOST[:PORT][/DB], the same with rediss:// for TLS, or unix:///PATH.
Any member stands for its group or cluster.
  --user USER, -a, --pass PASSWORD   the login, if the URL has none; REDISCLI_AUTH may hold the password
  --tls, --cacert FILE, --cert FILE, --key FILE, --sni NAME, --insecure   as for redis-cli`;

type AccessValues = ReturnType<typeof parseArgs<{ options: typeof accessOptions }>>['values'];

/** Throws UsageError. */
export function serverOf(positionals: readonly string[], values: AccessValues, environment: Environment): Endpoint {
  if (positionals.length !== 1) throw new UsageError('it takes one server, such as HOST:6379 or redis://HOST:6379');
  return endpointOf(positionals[0]!, values, values.pass ?? environment['REDISCLI_AUTH']);
}
