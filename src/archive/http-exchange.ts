/** Sends one HTTP request with a body of known length, and reads the whole answer. Redirects are not followed. */
import { systemReason } from '../config/system-reason.ts';
import { ArchiveError } from './store.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** How long the other side may be silent. */
  readonly silenceMs: number;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

/** No object of an archive is larger. */
const answerBytesMax = 64 * 2 ** 20;

/** Throws ArchiveError if no whole answer comes. */
export function exchange({ method, url, headers, body, silenceMs }: HttpRequest): Promise<HttpAnswer> {
  const { request } = url.protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http');
  const length = method === 'PUT' || method === 'POST' ? { 'content-length': String(body?.length ?? 0) } : {};
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      const cause = error instanceof AggregateError ? error.errors[0] as Error : error;
      reject(new ArchiveError(`no answer from ${url.origin}: ${systemReason(cause)}`, { cause }));
    };
    const sent = request(url, { method, headers: { ...headers, ...length }, timeout: silenceMs }, (answer) => {
      const chunks: Buffer[] = [];
      let byteCount = 0;
      answer.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        if ((byteCount += chunk.length) > answerBytesMax) sent.destroy(new Error('it sends more than 64 MB'));
      });
      answer.on('error', fail).on('end', () => resolve({ status: answer.statusCode!, headers: answer.headers, body: Buffer.concat(chunks) }));
    });
    sent.on('error', fail).on('timeout', () => sent.destroy(new Error(`nothing came within ${silenceMs / 1000} s`)));
    sent.end(body);
  });
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Returns the contents of the XML elements with this name, which must not be nested in each other. */
export function elementsOf(xml: string, name: string): string[] {
  return xml.split(`<${name}>`).slice(1).map((rest) => rest.split(`</${name}>`, 1)[0]!);
}

/** Returns the text of the first such element; '' if there is none. */
export function textOf(xml: string, name: string): string {
  return (elementsOf(xml, name)[0] ?? '').replace(/&(?:#(x?[\da-f]{1,4})|(\w+));/gi, (whole, code: string | undefined, entity: string) =>
    (code === undefined ? entities[entity] ?? whole : String.fromCharCode(Number(`0${code}`))));
}
