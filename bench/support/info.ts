/** Reads INFO. */
import type { RespClient } from '../../test/support/resp-client.ts';

/** Returns the fields of a section by name. A field with several values stays as it is written. */
export async function info(client: RespClient, section: string): Promise<Map<string, string>> {
  const text = (await client.callRaw('INFO', section)).toString();
  const lines = text.split('\r\n').filter((line) => line.includes(':') && !line.startsWith('#'));
  return new Map(lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]));
}
