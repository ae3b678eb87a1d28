/** Reduces a node's activity to what a user may see: the parts whose commands it may execute, and the names of the keys that it may read. */
import type { AccessControl } from '../../acl/access-control.ts';
import { Permission } from '../../acl/patterns.ts';
import { fullNames } from '../../commands/table/table.ts';
import type { LoggedCommand, NodeActivity } from '../../health/activity.ts';

export type Rights = Pick<AccessControl, 'find' | 'judgeCall'>;

export function visibleActivity(node: NodeActivity, access: Rights, userName: string): NodeActivity {
  const { address, atMs, info = '', cpu, slow = [], largeReplies = [], hot = [], clients } = node;
  const { host, largeRequests = [], denials = [], flush } = node;
  const user = access.find(userName);
  if (user === undefined) return { address, atMs };
  if (!user.isRestricted) return node;
  const may = (name: string): boolean => access.judgeCall(userName, fullNames.indexOf(name), name.split('|').map((word) => Buffer.from(word)), 0) === '';
  // Neither the logs nor the hot keys know a key's database, so only rights for all databases count.
  const selectors = user.selectors.filter(({ databases }) => databases === undefined);
  const patterns = selectors.flatMap(({ keys }) => keys).filter(({ permissions }) => (permissions & Permission.read) !== 0);
  const readsAll = selectors.some(({ hasAllKeys }) => hasAllKeys) || patterns.some(({ text }) => text === '*');
  const reads = (key: string): boolean => readsAll || patterns.some((pattern) => pattern.matches(Buffer.from(key, 'latin1'), 0, key.length));
  const shown = (entry: LoggedCommand): LoggedCommand => {
    if (readsAll || (entry.key !== undefined && reads(entry.key))) return entry;
    return { ...entry, key: undefined, words: [...entry.command.toUpperCase().split('|'), '(hidden)'] };
  };
  return {
    address, atMs,
    ...(may('info') && { info, cpu, host }),
    ...(may('slowlog|get') && { slow: slow.map(shown) }),
    ...(may('commandlog|get') && { largeReplies: largeReplies.map(shown), largeRequests: largeRequests.map(shown) }),
    ...(may('acl|log') && { flush, denials: denials.filter((each) => each.reason !== 'key' || reads(each.object)) }),
    ...(may('hotkeys|get') && { hot: hot.filter(({ name }) => reads(name)) }),
    ...(may('client|list') && clients !== undefined && { clients }),
  };
}
