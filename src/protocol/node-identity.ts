/**
 * An address is no identity: another node may listen there by now, such as an empty one. So a connection to a member's
 * client port begins with a question that Redis, Valkey and every release of this program answer.
 */

export const idQuestion = ['CLUSTER', 'MYID'] as const;

/** Whether an error says that the question may not be asked, because of an ACL or of `rename-command`. */
export function withholdsId(error: string): boolean {
  return /^-?(NOPERM|ERR unknown (sub)?command)/i.test(error);
}

/** Says why the answer to `idQuestion`, which may be an error, is not that of the node `id`. */
export function otherIdText(answer: string, id: string): string {
  if (/^[\da-f]{40}$/.test(answer)) return `it is the node ${answer}, not ${id}`;
  return `it answers CLUSTER MYID with '${answer}'`;
}
