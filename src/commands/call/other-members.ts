/** Commands that name a client or a script, which may be at any member of a group. */
import type { AnyDoorCall } from './door-call.ts';
import { wordsOf } from './group-change.ts';

export function hasOtherMembers({ server: { config }, session }: AnyDoorCall): boolean {
  return config.values.group.length > 0 && session.who.isMember !== true;
}

/** Has the other members execute the command, or `words`, each by itself. Resolves with their replies, one character a byte. */
export async function askOtherMembers(call: AnyDoorCall, words = wordsOf(call)): Promise<string[]> {
  const { login } = call.session.who;
  return hasOtherMembers(call) ? (await call.server.doors.ask('askMembers', words, undefined, login)).flat() : [];
}

/** Returns the sum of the replies that are integers. */
export function sumOfReplies(replies: readonly string[]): number {
  return replies.reduce((sum, reply) => sum + (reply.startsWith(':') ? Number(reply.slice(1)) : 0), 0);
}

/** Whether an id names one client in a whole group. Servers outside a group count from 1. */
export function isGroupId(id: number): boolean {
  return id >= groupIdMin;
}

export const groupIdMin = 1_000_000;
