/** What a server and `tessera doctor` say about the time of requests. */
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { requestLatencyOf } from '../../../src/health/request-latency.ts';
import { runProgram } from '../../support/cluster-command.ts';
import type { RespClient } from '../../support/resp-client.ts';

export async function latencyAt(client: RespClient) {
  return requestLatencyOf(fieldsOf(String(await client.call('INFO', 'requests', 'requeststats'))), new Map());
}

export async function causeMsAt(client: RespClient, name: string): Promise<number> {
  return (await latencyAt(client)).causes.find(({ cause }) => cause === name)!.us / 1000;
}

export async function doctor(...words: string[]) {
  const { code, output } = await runProgram(['doctor', '--json', '--seconds', '3', ...words]);
  return { code, ...JSON.parse(output) };
}
