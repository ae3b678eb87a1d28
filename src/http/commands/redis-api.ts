/** Redis over HTTP, as Upstash defines it, so that `@upstash/redis` and what is built on it work. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { scanWithType } from '../../protocol/private-options.ts';
import type { HttpClient } from '../http-client.ts';
import { HttpError } from '../http-error.ts';
import type { Words } from '../http-host.ts';
import { readBody } from '../read-body.ts';
import { elementsOf, errorOf } from '../replies.ts';
import { sendBytes, sendText } from '../send-body.ts';
import { commandInJson, commandInUrl, commandsInJson, jsonBytesMax } from './read-commands.ts';
import { resultJson, resultsJson } from './reply-json.ts';
import { streamMessages } from './message-stream.ts';

/** Commands that are about a connection and its protocol, which a request does not have. `client reply` is one of two words. */
const withoutMeaning = new Set(['hello', 'reset', 'quit', 'sync', 'psync', 'replconf', 'monitor', 'client reply',
  'subscribe', 'psubscribe', 'ssubscribe', 'unsubscribe', 'punsubscribe', 'sunsubscribe']);
const streams = /^\/(subscribe|psubscribe|monitor)(?=\/|\?|$)/i;

/** How replies are written: as JSON with strings in UTF-8 or base64, or as a client of Redis gets them. */
type Format = 'json' | 'base64' | 'resp2';

/**
 * Executes what a request asks for as this client, and answers. Rejects with HttpError if it has to be refused. The body is read only now, since
 * nobody who is not let in may fill the memory.
 */
export async function answerCommands(client: HttpClient, request: IncomingMessage, response: ServerResponse, bodyBytesMax: number): Promise<void> {
  const url = request.url!;
  const format = formatOf(request);
  const readJson = (): Promise<Buffer> => readBody(client, request, bodyBytesMax, jsonBytesMax);
  if (streams.test(url)) {
    request.resume();
    await streamMessages(client, response, commandInUrl(url, Buffer.alloc(0)));
  } else if (isPath(url, '/pipeline')) {
    await answerAll(client, response, await client.execute(commandsInJson(await readJson()).map(forServer)), format);
  } else if (isPath(url, '/multi-exec')) {
    const replies = await client.execute([['MULTI'], ...commandsInJson(await readJson()).map(forServer), ['EXEC']]);
    await answerTransaction(client, response, replies, format === 'resp2' ? 'json' : format);
  } else {
    const command = isPath(url, '/') ? commandInJson(await readJson()) : commandInUrl(url, await readBody(client, request, bodyBytesMax));
    const [reply] = await client.execute([forServer(command)]);
    await answerOne(client, response, reply!, format);
  }
}

function formatOf({ headers }: IncomingMessage): Format {
  const isBase64 = String(headers['upstash-encoding'] ?? '').toLowerCase() === 'base64';
  const format = String(headers['upstash-response-format'] || 'json').toLowerCase();
  if (format === 'json') return isBase64 ? 'base64' : 'json';
  if (format !== 'resp2') throw new HttpError(400, 'ERR Upstash-Response-Format has to be json or resp2');
  if (isBase64) throw new HttpError(400, 'ERR Upstash-Encoding: base64 cannot be combined with Upstash-Response-Format: resp2');
  return 'resp2';
}

function answerTransaction(client: HttpClient, response: ServerResponse, replies: readonly Buffer[], format: Format): Promise<void> {
  // A command that could not be queued says why nothing was executed; EXEC only says that it was not.
  const outcome = replies.find((reply) => errorOf(reply) !== undefined) ?? replies.at(-1)!;
  const results = elementsOf(outcome);
  return results === undefined ? answerOne(client, response, outcome, format) : answerAll(client, response, results, format);
}

function answerOne(client: HttpClient, response: ServerResponse, reply: Buffer, format: Format): Promise<void> {
  writeHead(response, errorOf(reply) === undefined ? 200 : 400, format);
  return format === 'resp2' ? sendBytes(client, response, [reply]) : sendText(client, response, resultJson(reply, format === 'base64'));
}

function answerAll(client: HttpClient, response: ServerResponse, replies: readonly Buffer[], format: Format): Promise<void> {
  writeHead(response, 200, format);
  return format === 'resp2' ? sendBytes(client, response, replies) : sendText(client, response, resultsJson(replies, format === 'base64'));
}

function writeHead(response: ServerResponse, status: number, format: Format): void {
  response.writeHead(status, { 'Content-Type': format === 'resp2' ? 'application/octet-stream' : 'application/json' });
}

function isPath(url: string, path: string): boolean {
  return url === path || url.startsWith(`${path}?`);
}

/** Returns a command as the server is to get it. Throws HttpError for one that has no meaning here. */
export function forServer(command: Words): Words {
  const name = textOf(command[0]!);
  if (withoutMeaning.has(name) || withoutMeaning.has(`${name} ${textOf(command[1] ?? '')}`)) {
    throw new HttpError(400, `ERR ${name.toUpperCase()} has no meaning over HTTP`);
  }
  return name === 'scan' ? withTypeOption(command) : command;
}

/** Translates Upstash's option WITHTYPE of SCAN. All other options have one value, which may be that same word. */
function withTypeOption(scan: Words): Words {
  const words = [...scan];
  for (let i = 2; i < words.length; i++) {
    if (textOf(words[i]!) === 'withtype') words[i] = scanWithType;
    else i++;
  }
  return words;
}

function textOf(word: string | Uint8Array): string {
  return (typeof word === 'string' ? word.slice(0, 20) : Buffer.from(word.subarray(0, 20)).toString('latin1')).toLowerCase();
}
