/** Finds out what a user may do without trying it, since what is refused is counted and stands in ACL LOG. */
import type { HttpHost, Words } from './http-host.ts';

/** Resolves with the commands that the user may execute. */
export async function allowedOf<Command extends Words>(host: HttpHost, user: string, commands: readonly Command[]): Promise<readonly Command[]> {
  const rejections = await rejectionsOf(host, user, commands);
  return commands.filter((_, i) => rejections[i] === undefined);
}

/** Resolves with the error that the user would get for each command; undefined for one that is allowed. */
export async function rejectionsOf({ ask }: HttpHost, user: string, commands: readonly Words[]): Promise<readonly (string | undefined)[]> {
  const answers = await ask(...commands.map((command) => ['ACL', 'DRYRUN', Buffer.from(user, 'latin1'), ...command]));
  return answers.map((answer) => {
    if (answer instanceof Error) return answer.message;
    return String(answer) === 'OK' ? undefined : `NOPERM ${String(answer)}`;
  });
}
