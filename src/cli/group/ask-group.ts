/** Asks the members of a group how they see it. */
import type { Difference, FilesReport } from '../../commands/call/group.ts';
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { type Health, healthOf } from '../../health/health.ts';
import { type Fields, fieldsOf } from '../../health/info-fields.ts';
import { type Access, type Address, withClient } from '../connect.ts';
import { askSettings } from './differences.ts';

export interface Answer {
  readonly group: GroupState;
  readonly health: Health;
  readonly info: Fields;
  readonly settings?: ReadonlyMap<string, string>;
  /** Where its files differ from what runs, if it has been asked that. */
  readonly differences?: readonly Difference[];
}

/** Rejects if the server does not answer, or is in no group. */
export async function askGroup(address: Address, access: Access): Promise<Answer> {
  // With `all`, a member that presents itself as the primary tells its own role.
  const [text, settings] = await withClient(address, access, async (client) =>
    [await client.text('INFO', 'all'), await askSettings(client)] as const);
  const info = fieldsOf(text);
  const group = groupStateOf(info);
  if (group === undefined) {
    // A member joins its group only when its data is loaded.
    const isLoading = info.get('loading') === '1';
    throw new NoMemberError(isLoading ? 'it is still loading its data' : 'it is not a member of a group');
  }
  return { group, health: healthOf({ info: text }), info, settings };
}

/** Adds the differences, if the member has some and tells them. */
export async function withDifferences(answer: Answer, address: Address, access: Access): Promise<Answer> {
  if (!(Number(answer.info.get('group_files_differences')) > 0)) return answer;
  const text = await withClient(address, access, (client) => client.text('GROUP', 'DIFF')).catch(() => undefined);
  const report = text === undefined ? undefined : JSON.parse(text) as FilesReport;
  if (report?.error !== '') return answer;
  return { ...answer, differences: report.differences.filter(({ remedy }) => remedy !== 'prune') };
}

export class NoMemberError extends Error {
  override readonly name = 'NoMemberError';
}
