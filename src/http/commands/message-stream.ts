/**
 * Sends what a client is told, for as long as the other side listens: server-sent events with the parts of a message between commas.
 *
 * Readers differ about line breaks. By the standard an event may have several lines of data, which are joined again. Upstash's clients
 * take each line that begins with `data: ` for a message of its own, so they get one line, and others get no second line that begins so.
 */
import type { ServerResponse } from 'node:http';
import type { HttpClient } from '../http-client.ts';
import { HttpError } from '../http-error.ts';
import type { Words } from '../http-host.ts';
import { errorOf, valueOf } from '../replies.ts';
import { stringOfBytes, wordOfString } from './json-bytes.ts';

const lineBreaks = /\r\n|\r|\n/g;
const strayBytes = /[\udc80-\udcff]+/gu;

/** Begins to listen with a command, and resolves when one side has gone. Rejects with HttpError if the command fails. */
export async function streamMessages(client: HttpClient, response: ServerResponse, command: Words): Promise<void> {
  client.socket.replyBytesMax = Infinity;
  const eventOf = Object.keys(response.req.headers).some((name) => name.startsWith('upstash-')) ? oneLineEvent : standardEvent;
  // What comes right behind the first reply waits until the response has begun.
  const early: Buffer[] = [];
  client.onPush = (message) => early.push(message);
  const [first] = await client.execute([command]);
  const error = errorOf(first!);
  if (error !== undefined) throw new HttpError(400, error);
  const over = new Promise<void>((resolve) => {
    if (client.socket.destroyed) resolve();
    client.onClose = resolve;
    response.once('close', resolve);
  });
  // A listener that does not read is closed like any other client, by client-output-buffer-limit.
  client.socket.whenReady = (goOn) => {
    if (response.writableNeedDrain) response.once('drain', goOn);
    else goOn();
  };
  response.writeHead(200, { 'Content-Type': 'text/event-stream' });
  client.onPush = (message) => response.write(wordOfString(eventOf([valueOf(message)].flat().map(textOf))));
  for (const message of [first!, ...early.splice(0)]) client.onPush(message);
  await over;
  // What a listener has not read would stay in memory for as long as it keeps the connection.
  if (response.writableNeedDrain) response.destroy();
  else response.end();
}

function textOf(part: unknown): string {
  return Buffer.isBuffer(part) ? stringOfBytes(part) : String(part);
}

/** The space behind `data:` is optional, and is only needed where the line itself begins with one. */
function standardEvent(parts: readonly string[]): string {
  const lines = parts.join(',').split(lineBreaks);
  return `${lines.map((line, i) => `data:${i === 0 || line.startsWith(' ') ? ' ' : ''}${line}\n`).join('')}\n`;
}

/** Line breaks in the name of a channel or pattern are escaped. The last part is the message. */
function oneLineEvent(parts: readonly string[]): string {
  const names = parts.slice(0, -1).map((name) => name.replaceAll('\r', String.raw`\r`).replaceAll('\n', String.raw`\n`));
  return `data: ${[...names, oneLine(parts.at(-1)!)].join(',')}\n\n`;
}

/** Upstash's clients parse a message as JSON if it is that. So they get the same value from the line as from the message. */
function oneLine(message: string): string {
  if (!/[\r\n]/.test(message) && message.isWellFormed()) return message;
  try {
    JSON.parse(message);
    return message.replaceAll(lineBreaks, ' ').replaceAll(strayBytes, (bytes) => JSON.stringify(bytes).slice(1, -1));
  } catch {
    return JSON.stringify(message);
  }
}
