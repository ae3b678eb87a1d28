/** Commands as they are sent to other nodes. */
import { Extent } from '../commands/call/extent-kinds.ts';
import { CommandFlag, type ShardCommand } from '../commands/table/command.ts';
import { execId, extentOf, flagsOf, rows } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import type { Door } from '../door/door.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';

export interface Command {
  /** One command, or several that are sent together. */
  readonly bytes: Uint8Array;
  readonly replyCount: number;
  /** Whether the command changes nothing, so that a lost reply leaves no doubt about the data. */
  readonly isRead: boolean;
  /** Whether the command runs a script, whose own commands the other node has to check against the client's rights. */
  readonly isScript: boolean;
}

/** Holds 1 for each command that only reads. */
export const isReadOf = Uint8Array.from(flagsOf, (flags) => ((flags & CommandFlag.readonly) === 0 ? 0 : 1));
/** Holds 1 for each command that runs a script or function. */
export const isScriptOf = Uint8Array.from(extentOf, (extent) => (extent >= Extent.script ? 1 : 0));

/** Clients share a link for each of these, so that a read waits neither for a write that is paused nor for a script. */
export const Lane = { read: 0, write: 1, script: 2 } as const;
export type Lane = (typeof Lane)[keyof typeof Lane];

export function laneOf({ isRead, isScript }: Pick<Command, 'isRead' | 'isScript'>): Lane {
  return isScript ? Lane.script : isRead ? Lane.read : Lane.write;
}

/** Describes `bytes`, which are one call of the command with this id. */
export function commandOf(id: number, bytes: Uint8Array): Command {
  return { bytes, replyCount: 1, isRead: isReadOf[id] === 1, isScript: isScriptOf[id] === 1 };
}

/**
 * Writes a request in the strict form of the protocol. The client's own bytes are never passed on: they may be inline, or malformed in a way
 * that this parser tolerates and the other node's does not, and links are shared between clients.
 */
export function writeRequest(writer: ReplyWriter, request: Request): void {
  const { argc, bytes } = request;
  writer.array(argc);
  for (let i = 0; i < argc; i++) writer.bulk(bytes, request.offset(i), request.length(i));
}

export function wordsOf(request: Request): Uint8Array[] {
  return Array.from({ length: request.argc }, (_, i) => request.bytes.subarray(request.offset(i), request.offset(i) + request.length(i)));
}

/** Has INFO count a command that is passed on, with those of its transaction, and monitors see them. */
export function noteForwarded({ local, monitors }: Pick<Door, 'local' | 'monitors'>, session: Session, request: Request): void {
  if (request.id === execId) for (const command of session.transaction!.commands) noteForwarded({ local, monitors }, session, command);
  local.countForwarded(request.id);
  monitors.noteForwarded(session, request);
}

export function mayBlock(request: Request): boolean {
  return (rows[request.id] as ShardCommand).mayWait?.(request) ?? (flagsOf[request.id]! & CommandFlag.blocking) !== 0;
}
