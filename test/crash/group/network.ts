/**
 * Partitions between loopback addresses, made by the kernel's routing rules: open connections go silent, and new ones fail. They need a
 * network namespace of the run's own, so that no rule touches anybody else.
 */
import { execFileSync, spawnSync } from 'node:child_process';

const unshare = ['--user', '--map-root-user', '--net', 'sh', '-c'];
/** The rule that delivers to local addresses usually comes first, and no other could stop a packet. */
const setUp = 'ip link set lo up && ip rule add pref 100 lookup local && ip rule del pref 0';

export const hasOwnNetwork = process.env['CRASH_NETWORK'] === 'own';

/** Runs this program again in a network of its own, and exits with it. Returns if it has one already, or the system gives none. */
export function moveToOwnNetwork(): void {
  if (hasOwnNetwork || spawnSync('unshare', [...unshare, setUp]).status !== 0) return;
  const words = [...unshare, `${setUp} && exec "$@"`, 'sh', process.execPath, ...process.argv.slice(1)];
  process.exit(spawnSync('unshare', words, { stdio: 'inherit', env: { ...process.env, CRASH_NETWORK: 'own' } }).status ?? 1);
}

/** Stops all packets between `host` and `others`. Returns the function that heals the partition. */
export function partition(host: string, others: readonly string[]): () => void {
  if (!hasOwnNetwork) throw new Error('a partition needs a network namespace');
  const rules = others.flatMap((other) => [`from ${host} to ${other}`, `from ${other} to ${host}`]);
  const change = (verb: string): void => void execFileSync('ip', ['-batch', '-'], { input: rules.map((rule) => `rule ${verb} pref 10 ${rule} prohibit\n`).join('') });
  change('add');
  return () => change('del');
}
