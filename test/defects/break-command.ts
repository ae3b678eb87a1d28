/**
 * Has a command of the door fail at each of its calls in turn, in a server that runs with throwing-calls.ts, and looks each time whether
 * everybody else can go on: they are answered, they can write to all shards, and the node's state is as before the command or as after it.
 */
import type { Random } from '../../src/base/random.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { until, within } from '../support/until.ts';

export interface BrokenCommand {
  readonly command: string;
  /** Commands that lead back to the state before, whatever has become of it. */
  readonly before?: readonly string[];
  /** Commands whose replies are the state, beside the configuration and the users. */
  readonly state?: readonly string[];
  /** What the state has in it before the command and behind it, where it takes time until all of it is so. */
  readonly becomes?: readonly [before: string, after: string];
  /** Whether the test breaks each of its calls, and not only one. */
  readonly isTriedWhole?: boolean;
}

export interface Breaking {
  readonly server: Server;
  readonly random: Random;
  /** The most calls that are broken of one command. If it has more, the seed chooses them. */
  readonly pointsMax: number;
}

/** A call that never comes. */
const never = 1e9;
const settledMsMax = 20_000;

/** Returns what was wrong, a line for each call that was broken; none if all is well. */
export async function breakCommand({ server, random, pointsMax }: Breaking, { command, before = [], state = [], becomes = ['', ''] }: BrokenCommand): Promise<string[]> {
  const other = await connect(server);
  const look = async (): Promise<string> => await stateOf(other, state);
  const lookWhole = async (text: string): Promise<string> => await until(`the state has ${text}`, async () => {
    const now = await look();
    return now.includes(text) ? now : undefined;
  }, settledMsMax);
  const putBack = async (): Promise<void> => { for (const line of before) await other.call(...line.split(' ')); };
  const problems: string[] = [];
  try {
    await putBack();
    const former = await lookWhole(becomes[0]);
    const seen = server.log.length;
    await execute(server, command, never);
    const calls = await until('the number of calls is logged', () => /\{calls: \d+\}/.exec(server.log.slice(seen))?.[0], settledMsMax);
    const callCount = Number(/\d+/.exec(calls)![0]);
    const latter = await lookWhole(becomes[1]);
    for (const call of chosen(callCount, pointsMax, random)) {
      await untilState(async () => {
        await putBack();
        return await look();
      }, [former]);
      try {
        await execute(server, command, call);
        await checkService(other);
        await untilState(look, [former, latter]);
      } catch (error) {
        const hasEnded = !(await server.lastWords()).endsWith('(it runs on)');
        const place = server.log.match(/\{broken: .*\}/g)?.at(-1);
        problems.push(`${command}, call ${call} of ${callCount}: ${(error as Error).message} ${place}`);
        if (hasEnded) break;
      }
    }
    // A change that was broken off may still take effect with the node's next tick, in the middle of the next trial.
    if (problems.length === 0 && former !== latter && await look() === former) {
      await execute(server, command, never);
      await untilState(look, [latter]);
    }
  } catch (error) {
    problems.push(`${command}: ${(error as Error).message}`);
  } finally {
    other.close();
  }
  return problems;
}

/** Waits until the node is in one of the states. What comes last shows how the first of them differs. */
async function untilState(look: () => Promise<string>, states: readonly string[]): Promise<void> {
  let now = '';
  await until('the state is one of those expected', async () => states.includes(now = await look()), settledMsMax)
    .catch((error: Error) => { throw new Error(`${error.message}: ${difference(states[0]!, now)}`, { cause: error }); });
}

/** Executes a command as a new client, of which the given call fails. It gets a reply, or the end of its connection. */
async function execute(server: Server, command: string, call: number): Promise<void> {
  const client = await connect(server);
  await client.call('CLIENT', 'SETNAME', `throws:${call}`);
  client.write(`${command}\r\n`);
  // The answer to a request for a sync is no RESP: it may begin with line feeds, which keep the connection alive.
  if (!/^P?SYNC/.test(command)) await client.readReply();
  else await within('an answer', new Promise((resolve) => client.socket.once('data', resolve).once('close', resolve)));
  client.close();
}

/** Has another client read and write in all shards. It has to be answered, if only with where the data is. */
export async function checkService(other: RespClient): Promise<void> {
  const replies = await other.pipelineRaw([['PING'], ...['a', 'b', 'c', 'd'].map((key) => ['SET', key, 'x'])]);
  const strange = replies.find((reply) => !/^(\+PONG|\+OK|-READONLY|-MOVED|-CLUSTERDOWN)/.test(String(reply)));
  if (strange !== undefined) throw new Error(`others are answered with ${strange}`);
}

async function stateOf(other: RespClient, commands: readonly string[]): Promise<string> {
  const replies: string[] = [];
  for (const line of ['CONFIG GET *', 'ACL LIST', ...commands]) replies.push(JSON.stringify(await other.call(...line.split(' '))));
  return replies.join('\n');
}

function difference(former: string, now: string): string {
  const at = [...former].findIndex((letter, i) => letter !== now[i]);
  return `${former.slice(Math.max(0, at - 60), at + 60)} became ${now.slice(Math.max(0, at - 60), at + 60)}`;
}

/** Returns the numbers of all calls, or of as many as the seed chooses. */
export function chosen(count: number, most: number, random: Random): number[] {
  const all = Array.from({ length: count }, (_, i) => i + 1);
  while (all.length > most) all.splice(random.below(all.length), 1);
  return all;
}
