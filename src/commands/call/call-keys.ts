/** The keys of the command that a shard is about to execute, or has just executed. */
import type { Call } from './call.ts';
import { findKeys, KeyList } from '../table/keys.ts';
import { singleKeyOf } from '../table/table.ts';
import { Request } from '../../protocol/request.ts';

const keys = new KeyList();
const request = new Request();

/** Returns the positions of the keys among the arguments. The list is valid until the next call. */
export function keysOf(call: Call): KeyList {
  keys.length = 0;
  if (singleKeyOf[call.id] === 0) {
    call.showRequest(request);
    findKeys(request, keys);
    request.release();
  } else {
    keys.push(singleKeyOf[call.id]!, 0);
  }
  return keys;
}
