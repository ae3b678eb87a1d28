/** Finds out what a user may do without trying it, since what is refused is counted and stands in ACL LOG. */
import type { HttpHost, Words } from './http-host.ts';

/** Resolves with the commands that the user may execute. */
export async function allowedOf<Command extends Words>(host: HttpHost, user: string, commands: readonly Command[]): Promise<readonly Command[]> {
  const rejections = await rejectionsOf(host, user, commands);
  return commands.filter((_, i) => rejections[i] === undefined);
}

/** Resolves with the error that the user would get for each command; undefined for one that is allowed. */
export async function rejectionsOf(
  { ask }: HttpHost, user: string, commands: readonly Words[], db = 0,
): Promise<readonly (string | undefined)[]> {
  const select = db === 0 ? [] : [['SELECT', String(db)]];
  const dryRuns = commands.map((command) => ['ACL', 'DRYRUN', Buffer.from(user, 'latin1'), ...command]);
  return (await ask(...select, ...dryRuns)).slice(select.length).map((answer) => {
    if (answer instanceof Error) return answer.message;
    return String(answer) === 'OK' ? undefined : `NOPERM ${String(answer)}`;
  });
}
