/** Asks the seeds and other nodes, over their client ports, how they see the cluster. */
import { isIP } from 'node:net';
import { ipsOf } from '../../base/name-lookup.ts';
import { NodesConfError } from '../../cluster/nodes-conf.ts';
import { type Address, type Report, reportOf, type Survey } from '../../cluster/forming/survey.ts';
import type { ConfigValues } from '../../config/options.ts';
import { type Seed, seedText } from '../../config/seeds.ts';
import { Link } from '../../forward/link.ts';
import { errorOf, valueOf } from '../../forward/replies.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { connectToNode, loginWords } from '../../socket/node-connection.ts';

/** CLUSTER NODES comes second, so it shows whatever the node has done by an earlier plan than the one in CLUSTER INFO. */
const questions = Buffer.concat([encodeRequest('CLUSTER', 'INFO'), encodeRequest('CLUSTER', 'NODES')]);
const answerMsMax = 3000;
const noAnswer = 'no answer';

export async function takeSurvey(values: ConfigValues, others: readonly Address[]): Promise<Survey> {
  const answers = new Map<string, Promise<Report | string>>();
  const askOnce = ({ ip, port }: Address): Promise<Report | string> => {
    const name = `${ip}:${port}`;
    if (!answers.has(name)) answers.set(name, ask(values, { ip, port }));
    return answers.get(name)!;
  };
  for (const address of others) void askOnce(address);
  const silences = await Promise.all(values['cluster-seeds'].map((seed) => silenceOf(seed, values, askOnce)));
  const reports = (await Promise.all(answers.values())).filter((answer) => typeof answer !== 'string');
  return { reports: [...new Map(reports.map((report) => [report.me.id, report])).values()], silentSeeds: silences.filter((text) => text !== undefined) };
}

/** Asks all addresses of a seed. Returns its name with the reason, unless all its IPv4 addresses or all its IPv6 addresses have answered. */
async function silenceOf(seed: Seed, values: ConfigValues, askOnce: (address: Address) => Promise<Report | string>): Promise<string | undefined> {
  const port = seed.port || (values['tls-cluster'] ? values['tls-port'] || values.port : values.port || values['tls-port']);
  const families = Map.groupBy(await ipsOf(seed.host), isIP);
  const reasons = await Promise.all([...families.values()].map(async (ips) =>
    (await Promise.all(ips.map((ip) => askOnce({ ip, port })))).find((answer) => typeof answer === 'string')));
  return reasons.includes(undefined) ? undefined : `${seedText(seed)} (${reasons.find((reason) => reason !== noAnswer) ?? reasons[0] ?? 'unknown host'})`;
}

/** Resolves with a node's report, or with why there is none. */
async function ask(values: ConfigValues, address: Address): Promise<Report | string> {
  let refusal = noAnswer;
  const link = new Link({
    connect: ({ host, port }, onConnected) => connectToNode(values, host, port, onConnected),
    soon: setImmediate,
    onClose: (_, reason) => { refusal = reason ?? refusal; },
  }, { host: address.ip, port: address.port, address: `${address.ip}:${address.port}`, isUp: true }, 0);
  const login = loginWords(values);
  link.open([login.length === 0 ? { words: ['PING'] } : { words: login, tolerates: /without any password/ }]);
  const timer = setTimeout(() => link.close(), answerMsMax);
  const replies = await link.call(questions, 2);
  clearTimeout(timer);
  link.close();
  if (!Array.isArray(replies)) return refusal;
  try {
    return replies.map(errorOf).find((text) => text !== undefined) ?? reportOf(address, String(valueOf(replies[0]!)), String(valueOf(replies[1]!)));
  } catch (error) {
    if (error instanceof NodesConfError) return `CLUSTER NODES: ${error.message}`;
    throw error;
  }
}
