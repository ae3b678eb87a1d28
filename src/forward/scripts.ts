/**
 * Clients take it that a script stays known as long as their connection lasts, and some cannot recover from NOSCRIPT in a transaction. So a node
 * keeps the scripts that it passes on in its own store, which all its doors share, and gives them to the nodes that are to run them.
 */
import { givenScriptsMax } from '../base/capacities.ts';
import { crypto } from '../base/lazy-modules.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { traitsOfText } from '../commands/scripting/rows.ts';
import { fullNames } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import type { Door } from '../door/door.ts';
import { Request } from '../protocol/request.ts';
import { wordsOf } from './command.ts';
import type { Link } from './link.ts';

/** The argument in which each command has the text of a script; 0 if it has none. */
const textAt = Uint8Array.from(fullNames, (name) => (name === 'eval' || name === 'eval_ro' ? 1 : name === 'script|load' ? 2 : 0));
/** For EVALSHA and its kind, the id of the command that takes the text instead; else -1. */
const evalOf = Int16Array.from(fullNames, (name) => (name.startsWith('evalsha') ? fullNames.indexOf(name.replace('sha', '')) : -1));
const flushId = fullNames.indexOf('script|flush');

/** Keeps the script of a command that is passed on, if it has one, and counts the call as a use of it. */
export function noteScript(store: ScriptStore, request: Request): void {
  if (request.id === flushId && (request.argc === 2 || (request.argc === 3 && /^a?sync$/i.test(request.text(2))))) store.clear();
  if (evalOf[request.id]! >= 0) store.noteUseOf(request.bytes, request.offset(1), request.length(1), false);
  const at = textAt[request.id]!;
  if (at === 0 || store.noteUseOf(request.bytes, request.offset(at), request.length(at), true)) return;
  const text = request.text(at);
  store.add(crypto().hash('sha1', Buffer.from(text, 'latin1'), 'hex'), { text, traits: traitsOfText(text) });
}

/** Returns the call of a script as a shared link has to carry it: with the text, if the other node has not been given that. */
export function withScriptOnce(door: Door, session: Session, request: Request, { scripts: given }: Link): Request {
  if (evalOf[request.id]! < 0 || given.get(request.text(1)) === door.scripts.generation) return request;
  if (given.size >= givenScriptsMax) given.clear();
  const whole = withScriptText(door, session, request);
  if (whole !== request) given.set(request.text(1), door.scripts.generation);
  return whole;
}

/** Returns an EVALSHA as the EVAL of its script, if that is known here and the client may send it. Returns any other command as it is. */
export function withScriptText({ scripts, services }: Door, { who, modes }: Session, request: Request): Request {
  const id = evalOf[request.id]!;
  const script = id < 0 ? undefined : scripts.find(request.text(1).toLowerCase());
  if (script === undefined) return request;
  const words = [Buffer.from(fullNames[id]!), Buffer.from(script.text, 'latin1'), ...wordsOf(request).slice(2)];
  if (who.isRestricted && services.node.access.judgeCall(who.user, id, words, modes.db) !== '') return request;
  const whole = Request.of(id, words);
  whole.slot = request.slot;
  return whole;
}
