/** Writes the section `group` of INFO, which only members of a group have: who leads, who is in sync, and the lag. health/group-state.ts reads it. */
import type { Field, InfoContext } from './section.ts';

export function isMember({ source }: InfoContext): boolean {
  return source.group !== undefined || source.config.values.group.length > 0;
}

export function groupFields({ source }: InfoContext): readonly Field[] {
  if (source.group === undefined) {
    return [
      ['group_name', source.config.values['group-name']],
      ['group_state', 'loading'],
    ];
  }
  const { name, me, state, trouble, epoch, primary, members } = source.group.view();
  const files = source.group.files.report();
  return [
    ['group_name', name],
    ['group_myself', me],
    ['group_role', members.find((member) => member.name === me)?.role ?? ''],
    ['group_state', state],
    ['group_error', trouble],
    ['group_epoch', epoch],
    ['group_primary', primary?.name ?? ''],
    ['group_members', members.length],
    ['group_reachable_members', members.filter(({ isReachable }) => isReachable).length],
    ['group_in_sync_members', members.filter(({ isInSync }) => isInSync).length],
    ...members.map(({ name: address, role, isReachable, isInSync, isEligible = role !== 'witness', lagBytes, canVote, canWrite, ...slow }, index): Field => [
      `member${index}`,
      `address=${address},role=${role},reachable=${Number(isReachable)},eligible=${Number(isEligible)},in_sync=${Number(isInSync)}${lagBytes === undefined ? '' : `,lag_bytes=${lagBytes}`}` +
        `${canVote === false ? ',can_vote=0' : ''}${canWrite === false ? ',can_write=0' : ''}` +
        (slow.slowLinkMs === undefined ? '' : `,slow_link_ms=${slow.slowLinkMs}`) +
        (slow.slowDiskMs === undefined ? '' : `,slow_disk_ms=${slow.slowDiskMs}`),
    ]),
    ['group_files_differences', files?.differences.filter(({ remedy }) => remedy !== 'prune').length ?? 0],
    ['group_files_unreadable', Number(Boolean(files?.error))],
    ['group_tls_files_error', source.group.files.tlsError.replaceAll(/\s+/g, ' ')],
  ];
}
