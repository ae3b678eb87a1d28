/**
 * Function libraries move with slots. As in Redis, they replace those of the same name at the destination. A source
 * sends them among its data. From Valkey, which does not, the destination fetches them.
 */
import type { NodeInfo } from '../../../cluster/node-info.ts';
import { binaryValueOf, errorOf } from '../../../forward/replies.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import type { JobHost } from './job.ts';
import { openQuestionLink } from './question-link.ts';

/** Stands for a shard of the source in the pieces that have libraries. */
export const libraryLane = -1;
/** The source waits for the destination meanwhile, and takes it for gone after two seconds at the earliest. */
const fetchMsMax = 1500;

export function libraryCommand(code: Uint8Array): Buffer {
  return encodeRequest('FUNCTION', 'LOAD', 'REPLACE', code);
}

/** Resolves with the code of a node's libraries. If it does not tell, the slots move without them, which is logged. */
export async function fetchLibraries(host: JobHost, source: NodeInfo): Promise<Uint8Array[]> {
  let refusal = 'it does not answer';
  const link = openQuestionLink(host, source, (reason) => (refusal = reason ?? refusal));
  const timer = setTimeout(() => link.close(), fetchMsMax);
  const reply = await link.replyTo(encodeRequest('FUNCTION', 'LIST', 'WITHCODE'));
  clearTimeout(timer);
  link.close();
  const failure = reply === undefined ? refusal : errorOf(reply);
  const libraries = failure === undefined ? binaryValueOf(reply!) : undefined;
  if (Array.isArray(libraries)) return libraries.map(codeOf);
  host.server.logger.warning(`The function libraries of ${source.id} do not come with its slots: ${failure ?? reply}`);
  return [];
}

function codeOf(fields: readonly Buffer[]): Uint8Array {
  return fields[fields.findIndex((field, i) => i % 2 === 0 && String(field) === 'library_code') + 1]!;
}
