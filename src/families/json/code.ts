/** The handlers and the kind of JSON documents. */
import type { FamilyCode } from '../family-code.ts';
import { arrappend, arrinsert, arrpop, arrtrim } from './commands/arrays.ts';
import { get, mget, resp } from './commands/get.ts';
import { arrindex, arrlen, debug, objkeys, objlen, strlen, type } from './commands/inspect.ts';
import { clear, del } from './commands/remove.ts';
import { numincrby, nummultby, numpowby, strappend, toggle } from './commands/scalars.ts';
import { merge, mset, set } from './commands/set.ts';
import { guarded } from './commands/target.ts';
import { Documents } from './documents.ts';
import { weights } from './weights.ts';

const handlers = {
  set, mset, merge, get, mget, del, forget: del, clear, type, resp, toggle, numincrby, nummultby, numpowby, strappend, strlen,
  arrappend, arrinsert, arrindex, arrlen, arrpop, arrtrim, objkeys, objlen, debug,
};

export const code: FamilyCode = {
  handlers: Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [`json.${name}`, guarded(handler)])),
  weights,
  kinds: { 'ReJSON-RL': (keyspace) => new Documents(keyspace) },
};
