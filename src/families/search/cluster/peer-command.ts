/** `_FT.PEER`, with which a node answers another (messages.ts). */
import { changeCommands } from '../definition-commands.ts';
import { isVersion } from '../definitions/version.ts';
import type { SearchNode } from '../node.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { isSettings } from '../settings.ts';
import { definitionAnswerers } from './definitions.ts';
import { figureAnswerers } from './figures.ts';
import { hitAnswerers, planners } from './hits.ts';
import { type Answerer, encode, type Kind, type Messages } from './messages.ts';

type Check = (value: unknown) => boolean;

const answerers: { [Of in Kind]: Answerer<Of> } = { ...definitionAnswerers, ...figureAnswerers, ...hitAnswerers };

const isText: Check = (value) => typeof value === 'string';
const isNumber: Check = (value) => typeof value === 'number';
const optional = (check: Check): Check => (value) => value === undefined || check(value);
const listOf = (check: Check, lengthMin = 0): Check => (value) => Array.isArray(value) && value.length >= lengthMin && value.every(check);
const shaped = (checks: Readonly<Record<string, Check>>): Check => (value) =>
  typeof value === 'object' && value !== null && Object.entries(checks).every(([name, check]) => check((value as Record<string, unknown>)[name]));

const isPatterns: Check = (value) => typeof value === 'string' && listOf(isText)(parsed(value));
const part = { index: isText, name: optional(isText), definition: isText, slots: isText, reader: optional(isPatterns) };
const isChange = shaped({
  words: (value) => listOf(isText, 2)(value) && changeCommands.includes((value as string[])[0]!.toLowerCase()),
  writer: optional(isPatterns),
});
const isQueryPart = shaped({
  ...part, command: (value) => Object.hasOwn(planners, String(value)), words: listOf(isText, 1), settings: isSettings,
  variant: optional(shaped({ keys: optional(listOf(isText)), profile: optional(isText) })),
  statistics: optional(shaped({ documentCount: isNumber, totalLength: isNumber, terms: listOf(listOf(shaped({ 0: isText, 1: isNumber }))) })),
});

const shapes: Readonly<Record<Kind, Check>> = {
  holding: shaped({}), apply: isChange, version: isVersion, idle: shaped({ index: isText }), dictionary: shaped({ name: isText }),
  agree: shaped({ change: optional(isChange), unlessAgreed: optional(isVersion) }), figures: shaped(part), tags: shaped({ ...part, field: isText }),
  survey: isQueryPart, open: isQueryPart, next: shaped({ id: isNumber }), close: shaped({ id: isNumber }),
};

/** The question says for which user's keys it is, so only a user with all keys may ask. */
export async function answerPeer(call: SearchCall, node: SearchNode): Promise<void> {
  if (call.reader !== undefined || call.writer !== undefined) throw new SearchError('NOPERM No permissions to access a key');
  const [kind, question] = [call.words[1]! as Kind, parsed(call.words[2]!)];
  if (!Object.hasOwn(shapes, kind) || !shapes[kind](question)) throw new SearchError('ERR syntax error');
  try {
    call.reply.bulkLatin1(encode({ value: await (answerers[kind] as Answerer<Kind>)(node, question as Messages[Kind][0]) }));
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    call.reply.bulkLatin1(encode({ refusal: error.message }));
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
