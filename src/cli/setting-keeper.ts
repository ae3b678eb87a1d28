/** The child process of temporary-settings.ts: it changes settings, and puts them back when its input closes. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, withClient } from './connect.ts';
import { LinkError, WrongNode } from './link-errors.ts';
import { reasonOf } from './reason.ts';
import type { SettingChange } from './temporary-settings.ts';

/** A change, with the former value. Its `value` is in the server's own spelling, once that is known. */
interface Made extends SettingChange {
  readonly former: string;
}

/** A server that is out of reach is tried for so long. */
const [patienceMs, retryMs] = [10_000, 200];

export async function keepSettings(): Promise<void> {
  // A supervisor sends its signal to the parent too, whose end closes the input.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => undefined);
  process.stdout.on('error', () => undefined);
  const made = new Set<Made>();
  for await (const line of createInterface(process.stdin)) {
    answer(await change(line, made).then(() => null, reasonOf));
  }
  answer((await Promise.all(Array.from(made, putBack))).flat());
}

async function change(line: string, made: Set<Made>): Promise<void> {
  const wanted = JSON.parse(line) as SettingChange;
  await withClient(wanted.address, wanted.access, async (client) => {
    // It is noted first, since the reply may get lost.
    const entry = { ...wanted, former: await valueOf(client, wanted) };
    const isSame = ({ server, directive }: Made): boolean => server === wanted.server && directive === wanted.directive;
    for (const earlier of [...made].filter(isSame)) {
      if (haveSameLetters(earlier.value, entry.former)) entry.former = earlier.former;
      made.delete(earlier);
    }
    made.add(entry);
    await client.call('CONFIG', 'SET', wanted.directive, wanted.value);
    entry.value = await valueOf(client, wanted);
  });
}

/** Resolves with a sentence if it fails. A value that somebody else has set meanwhile stays. */
async function putBack(made: Made): Promise<string[]> {
  const { server, address, access, directive, value, former } = made;
  for (const endMs = performance.now() + patienceMs; ; await sleep(retryMs)) {
    try {
      await withClient(address, access, async (client) => {
        if (haveSameLetters(await valueOf(client, made), value)) await client.call('CONFIG', 'SET', directive, former);
      });
      return [];
    } catch (error) {
      // A server that has restarted has the value of its file.
      if (error instanceof WrongNode) return [];
      if (error instanceof LinkError && performance.now() < endMs) continue;
      return [`${directive} of ${server} could not be put back to "${former}": ${reasonOf(error)}`];
    }
  }
}

async function valueOf(client: Client, { directive }: SettingChange): Promise<string> {
  const [, value] = (await client.call('CONFIG', 'GET', directive)) as readonly unknown[];
  return String(value);
}

/** A server may list the flags of a value in another order than it was given them. */
function haveSameLetters(one: string, other: string): boolean {
  return new Set(one).symmetricDifference(new Set(other)).size === 0;
}

function answer(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}
