/** `tessera keys`: lists, counts, deletes or expires the keys of a pattern. It holds one page of names at a time. */
import { nameText } from '../../base/name-text.ts';
import { plural } from '../amounts.ts';
import { interruption } from '../interrupt.ts';
import { Pace } from '../move/pace.ts';
import { ErrorReply } from '../move/resp-reader.ts';
import type { Side } from '../move/side.ts';
import type { Terminal } from '../terminal.ts';
import { askForYes } from '../ask-for-yes.ts';
import { CommandError } from '../usage.ts';
import type { KeysRequest } from './requests.ts';
import { matchingKeys, scanCount, visibleKeys } from './matching-keys.ts';
import { checkType, tellOfOtherDatabases } from './no-match.ts';

/** What is done to each key, and the words for it. */
interface Action {
  readonly command: string;
  readonly options: readonly string[];
  readonly question: string;
  readonly done: string;
}

const examplesMax = 10;
const progressMs = 1000;

export async function runKeys(side: Side, request: KeysRequest, terminal: Terminal): Promise<boolean> {
  checkType(side, request.type);
  await side.expectDatabase(request.db);
  if (!(await act(side, request, terminal))) await tellOfOtherDatabases(side, request, terminal);
  return true;
}

/** Resolves with whether any key matches, as `list` and `change` do. */
async function act(side: Side, request: KeysRequest, terminal: Terminal): Promise<boolean> {
  if (request.change === undefined) return await list(side, request, terminal);
  if (side.info.get('role') === 'slave') throw new CommandError(`${side.name} is a replica: name its primary`);
  const action = actionOf(request.change);
  if (!request.isConfirmed && !(await confirm(side, request, action, terminal))) return false;
  return await change(side, request, action, terminal);
}

function actionOf(wanted: NonNullable<KeysRequest['change']>): Action {
  if (wanted === 'delete') return { command: 'UNLINK', options: [], question: 'Delete them?', done: 'deleted' };
  const seconds = String(wanted.expireSeconds);
  return { command: 'EXPIRE', options: [seconds, 'LT'], question: `Have them expire in ${seconds} s?`, done: `set to expire in ${seconds} s` };
}

async function list(side: Side, request: KeysRequest, { say, complain }: Terminal): Promise<boolean> {
  let count = 0;
  for await (const keys of visibleKeys(side, request)) {
    count += keys.length;
    if (request.onlyCounts || keys.length === 0) continue;
    const failure = await new Promise<NodeJS.ErrnoException | null | undefined>((resolve) => {
      process.stdout.write(`${keys.map(nameText).join('\n')}\n`, resolve);
    });
    // The reader has seen enough, as `head` has.
    if (failure?.code === 'EPIPE') return true;
    if (failure) throw failure;
  }
  if (request.onlyCounts) say(String(count));
  else complain(plural(count, 'key') + (count === 0 && request.type !== undefined ? ` for which TYPE says '${request.type}'` : ''));
  return count > 0;
}

/** Resolves with whether there is anything to do. Throws CommandError unless the answer is yes. */
async function confirm(side: Side, request: KeysRequest, { question }: Action, { complain }: Terminal): Promise<boolean> {
  const examples: string[] = [];
  let count = 0;
  for await (const keys of visibleKeys(side, request)) {
    count += keys.length;
    examples.push(...keys.slice(0, examplesMax - examples.length));
  }
  complain(`${plural(count, 'key matches', 'keys match')} in database ${request.db} of ${side.name}${count === 0 ? '.' : ', such as:'}`);
  if (count === 0) return false;
  for (const key of examples) complain(`  ${nameText(key)}`);
  await askForYes(question, { complain });
  return true;
}

/** Throws CommandError if a key was refused. A lack of rights for one key does not keep it from the others. */
async function change(
  side: Side, request: KeysRequest, { command, options, done }: Action, { say, complain }: Terminal,
): Promise<boolean> {
  const signal = interruption('run it again for the remaining keys');
  const pace = new Pace({ keysPerSecond: request.keysPerSecond, bytesPerSecond: Infinity });
  const allCount = side.databases.get(request.db)?.keys ?? 1;
  const counts = { scanned: 0, matched: 0, changed: 0, refused: 0 };
  const progress = setInterval(() => {
    complain(`${plural(counts.changed, 'key')} ${done} so far, about ${Math.min(99, Math.round(100 * counts.scanned / allCount))}% scanned`);
  }, progressMs);
  try {
    for await (const keys of matchingKeys(side, request)) {
      for (const batch of pace.batchesOf(keys)) {
        await pace.rest();
        signal.throwIfAborted();
        const replies = await side.askEach(request.db, command, batch, options);
        const refusals = replies.filter((reply) => reply instanceof ErrorReply);
        counts.changed += replies.filter((reply) => reply === 1).length;
        counts.refused += refusals.length;
        const fatal = refusals.find(({ text }) => !/^NOPERM .*to access/.test(text));
        if (fatal !== undefined) throw new CommandError(`${side.name} says: ${fatal.text}`);
        pace.count(batch.length, 0);
        pace.noteBatch(batch.length, 0);
      }
      signal.throwIfAborted();
      counts.scanned += scanCount;
      counts.matched += keys.length;
    }
  } finally {
    clearInterval(progress);
    say(`${plural(counts.changed, 'key')} ${done}`);
  }
  if (counts.refused > 0) throw new CommandError(`this user may not change ${plural(counts.refused, 'other key')} of the pattern`);
  return counts.matched > 0;
}
