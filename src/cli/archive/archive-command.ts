/** `tessera archive …` and `tessera restore …`, which work on an archive without the server that wrote it. */
import { Catalog } from '../../archive/catalog.ts';
import { readKeyFile } from '../../archive/key-file.ts';
import { nextTerm, type TermHeader } from '../../archive/objects.ts';
import { openVault } from '../../archive/open-vault.ts';
import { randomHexId } from '../../base/random-hex.ts';
import { interruptible, interruption } from '../interrupt.ts';
import { reasonOf } from '../reason.ts';
import { isStandardOutput } from '../standard-streams.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import type { ArchiveRequest, HistoryQuestion, Place, RestoreRequest } from './requests.ts';
import { besideRetention } from './beside-retention.ts';
import { historyLines, restoreCommand } from './history-lines.ts';
import { type History, readHistory } from './history.ts';
import { listArchive, listingLines, verifyArchive } from './inspect.ts';
import { restore } from './restore.ts';

type Say = (line: string) => void;

/** Resolves with whether all is well. */
export async function runArchive(request: ArchiveRequest | RestoreRequest, terminal: Terminal): Promise<boolean> {
  try {
    if ('action' in request) return await runAction(request, terminal.say);
    await runRestore(request, terminal);
    return true;
  } catch (error) {
    throw new CommandError(reasonOf(error), { cause: error });
  }
}

async function runRestore(request: RestoreRequest, { say, complain }: Terminal): Promise<void> {
  const catalog = await open(request.place);
  const consequence = 'path' in request.to ? `${request.to.path} is as it was` : 'the keys sent so far stay';
  const tell = 'path' in request.to && isStandardOutput(request.to.path) ? complain : say;
  await interruptible((signal) => restore(request, catalog, signal, tell), interruption(consequence));
}

async function runAction(request: ArchiveRequest, say: Say): Promise<boolean> {
  const { action, place, asJson } = request;
  const catalog = await open(place);
  if (action === 'list') {
    const listing = await listArchive(catalog);
    say(asJson ? JSON.stringify(listing, undefined, 2) : listingLines(place.url, listing).join('\n'));
    if (listing.lines.some(({ problems }) => problems.length > 0)) return false;
  } else if (request.action === 'history') {
    const [question, history] = await findHistory(catalog, request);
    const changes = history.changes
      .map((change) => ({ ...change, restore: restoreCommand(place, question.key, change) }));
    say(asJson ? JSON.stringify({ ...history, changes }, undefined, 2)
      : historyLines(place, question, history).join('\n'));
  } else if (action === 'verify') {
    say((await interruptible((signal) => verifyArchive(place, catalog, signal), interruption('not all is checked'))).join('\n'));
  } else {
    const header: TermHeader = { startMs: Date.now(), server: '', owner: '', epoch: 0, historyIds: [], databases: 0, intervalMs: 0, isRelease: true };
    for (const { name, terms } of await catalog.lines()) await catalog.vault.put(`terms/${nextTerm(name, terms.at(-1)?.id, randomHexId())}`, header);
    say(`${place.url} is released: the next server that tries goes on with its own data. Earlier moments stay for archive-retention.`);
  }
  return true;
}

/** The quotes around a plain name may be its own, or those that `tessera compare` prints. Its own are tried first. */
async function findHistory(catalog: Catalog, question: HistoryQuestion): Promise<[HistoryQuestion, History]> {
  const history = await besideRetention(catalog, (lines) => readHistory(catalog.vault, lines, question));
  const key = /^"([^"]*)"$/.exec(question.key)?.[1];
  if (key === undefined || namesKey(history)) return [question, history];
  const unquoted = await findHistory(catalog, { ...question, key });
  return namesKey(unquoted[1]) ? unquoted : [question, history];
}

function namesKey({ changes, otherDatabases }: History): boolean {
  return otherDatabases.length > 0 || changes.some(({ kind }) => kind !== 'flushed' && kind !== 'swapped');
}

async function open({ keyFile, ...place }: Place): Promise<Catalog> {
  const catalog = new Catalog(openVault({ ...place, secret: readKeyFile(keyFile) }, process.env));
  if ((await catalog.lineNames()).length === 0) throw new CommandError(`there is no archive at ${place.url}`);
  return catalog;
}
