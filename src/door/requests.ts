/** Small questions about a request and its client, and what is made of the answers. */
import { copyOf } from '../base/copy-bytes.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { isLocal } from '../commands/call/is-local.ts';
import type { AnyDoorNode } from '../commands/call/node.ts';
import { CommandFlag, type ContainerCommand, type ShardCommand } from '../commands/table/command.ts';
import type { KeyList } from '../commands/table/keys.ts';
import { execId, flagsOf, rows } from '../commands/table/table.ts';
import { planWord } from '../commands/transactions/plan.ts';
import { areEqual, equalsIgnoreCase, latin1, wordBytes } from '../protocol/ascii.ts';
import * as errors from '../protocol/errors.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';

/** The most arguments that the error about an unknown command shows, and the most bytes of each. */
const maxPreviewArguments = 64;
const maxPreviewBytes = 256;
/** The words with which a browser begins that was told to send to our port. */
const foreignWords = [wordBytes('post'), wordBytes('host:')];

/** Returns the CommandFlag bits of a call. Scripts declare theirs, and an EXEC that carries commands has their flags, too. */
export function flagsOfCall(request: Request, scripts: ScriptStore): number {
  const flags = flagsOf[request.id]!;
  if (request.id === execId && request.argc > 1) return flags | request.args[planWord.flags]!;
  if ((flags & CommandFlag.no_mandatory_keys) === 0) return flags;
  return (rows[request.id] as ShardCommand).flagsOfCall?.(request, flags, scripts) ?? flags;
}

/** Whether the keys that were found are not one key named again and again. */
export function haveManyKeys(keys: KeyList, request: Request): boolean {
  const first = keys.at(0);
  for (let i = 1; i < keys.length; i++) {
    if (!areEqual(request, first, keys.at(i))) return true;
  }
  return false;
}

export function copyKeys(keys: KeyList, request: Request): Uint8Array[] {
  return Array.from({ length: keys.length }, (_, i) => {
    const offset = request.offset(keys.at(i));
    return copyOf(request.bytes, offset, offset + request.length(keys.at(i)));
  });
}

/** Returns the error about an unknown subcommand. `name` is what the client calls the container. */
export function noSubcommand({ opaque }: ContainerCommand, name: string, word: string): string {
  return opaque ? errors.subcommandSyntax(word, name) : errors.unknownSubcommand(word, name);
}

/** Whether a command's name is how another protocol begins. */
export function isForeign(request: Request): boolean {
  return foreignWords.some((word) => equalsIgnoreCase(request.bytes, request.offset(0), request.length(0), word));
}

export function unknownCommandText(request: Request): string {
  const words: string[] = [];
  for (let i = 0; i < request.argc && words.length <= maxPreviewArguments; i++) {
    words.push(latin1(request.bytes, request.offset(i), Math.min(request.length(i), maxPreviewBytes)));
  }
  return errors.unknownCommand(words[0]!, words.slice(1));
}

/** Whether the configuration allows the container's commands to this client. */
export function passesGate(session: Session, { gate }: ContainerCommand, { config }: AnyDoorNode): boolean {
  if (gate === undefined || session.who.mayDebug) return true;
  const who = config.values[gate];
  return who === 'yes' || (who === 'local' && isLocal(session.connection));
}
