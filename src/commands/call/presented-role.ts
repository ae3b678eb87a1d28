/** Decides to whom a member of a group presents itself as the primary, in INFO, ROLE and HELLO. */
import type { AnyDoorCall } from './door-call.ts';

/** After READONLY or CLIENT CAPA redirect a member does not act as the primary, and so tells its own role. */
export function presentsAsPrimary({ server: { config: { values } }, session: { modes } }: AnyDoorCall): boolean {
  return values['group-present-as-primary'] && values.group.length > 0 && !modes.readonlyMode && !modes.redirects;
}
