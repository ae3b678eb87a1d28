/** What the writers that run in Node share. Their first argument names the library. */
import { setTimeout as delay } from 'node:timers/promises';

export const host = '127.0.0.1';
export const [library, mode, portList, key] = process.argv.slice(2) as [string, string, string, string];
export const ports = portList.split(',').map(Number);

export type Write = (value: string) => Promise<unknown>;

export async function writeForEver(write: Write): Promise<never> {
  for (let i = 0; ; i++) {
    const line = await write(String(i)).then(
      () => `ok ${i}`,
      (error: unknown) => `error ${String(error)}`,
    );
    process.stdout.write(`${line}\n`);
    await delay(25);
  }
}
