/** FT.PROFILE: the reply of a query, and beside it what each shard has done for it (shard/profiler.ts). */
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { aggregate } from '../aggregate/aggregate.ts';
import { hybrid } from '../aggregate/hybrid.ts';
import type { SearchNode } from '../node.ts';
import type { Profile } from '../query-tree.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { countIfCut } from '../usage.ts';
import { Arguments } from './arguments.ts';
import { label } from './results-reply.ts';
import { search } from './search.ts';

const queries = new Map([['SEARCH', search], ['AGGREGATE', aggregate], ['HYBRID', hybrid]]);

export async function profile(call: SearchCall, node: SearchNode): Promise<void> {
  const { reply } = call;
  const { clock } = node.indexes;
  const all = call.words.slice(2);
  const words = new Arguments(all);
  const query = queries.get(words.text('FT.PROFILE').toUpperCase());
  if (query === undefined) throw new SearchError('No `SEARCH`, `AGGREGATE`, or `HYBRID` provided');
  const kind = words.accept('LIMITED') ? 'limited' : 'full';
  if (!words.accept('QUERY') || words.isAtEnd) throw new SearchError('The QUERY keyword is expected');
  const beganMs = clock.uptimeMs();
  const { work, write } = await query(call, node, all.slice(words.position), { profile: kind });
  const coordinator = { 'Total Coordinator time': clock.uptimeMs() - beganMs };
  if (reply.resp === 3) reply.map(2);
  else reply.array(2);
  label(reply, 'Results');
  await write();
  countIfCut(node, work);
  label(reply, 'Profile');
  writeProfile(reply, '', { Shards: work.profiles, Coordinator: coordinator });
}

function writeProfile(reply: ReplyWriter, name: string, value: Profile[string]): void {
  if (typeof value === 'string') {
    reply.simple(value);
  } else if (typeof value === 'number') {
    if (/time$/i.test(name)) reply.double(value);
    else reply.integer(value);
  } else if (Array.isArray(value)) {
    reply.array(value.length);
    for (const each of value) writeProfile(reply, '', each);
  } else {
    reply.map(Object.keys(value).length);
    for (const [key, each] of Object.entries(value)) {
      reply.simple(key);
      writeProfile(reply, key, each);
    }
  }
}
