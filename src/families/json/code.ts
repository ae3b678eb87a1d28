/** The handlers and the kind of JSON documents. */
import type { FamilyCode } from '../family-code.ts';
import { arrappend, arrinsert, arrpop, arrtrim } from './commands/arrays.ts';
import { seeding } from './commands/deep-paths.ts';
import { get, mget, resp } from './commands/get.ts';
import { arrindex, arrlen, debug, objkeys, objlen, strlen, type } from './commands/inspect.ts';
import { clear, del } from './commands/remove.ts';
import { numincrby, nummultby, numpowby, strappend, toggle } from './commands/scalars.ts';
import { merge, mset, set } from './commands/set.ts';
import { guarded } from './commands/target.ts';
import { JsonType } from './document/text.ts';
import { isNumeric } from './document/writer.ts';
import { Documents } from './documents.ts';
import { weights } from './weights.ts';

const handlers = {
  set, mset, merge, get, mget, del, forget: del, clear, type, resp, toggle, nummultby, numpowby, strlen,
  numincrby: seeding(numincrby, '0', 3, isNumeric), strappend: seeding(strappend, '""', 3, (kind) => kind === JsonType.string),
  arrappend: seeding(arrappend, '[]', 3, () => true), arrinsert: seeding(arrinsert, '[]', 4, (_, call) => call.int(3) === 0),
  arrindex, arrlen, arrpop, arrtrim, objkeys, objlen, debug,
};

export const code: FamilyCode = {
  handlers: Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [`json.${name}`, guarded(handler)])),
  weights,
  kinds: { 'ReJSON-RL': (keyspace) => new Documents(keyspace) },
};
