/** A real ext4 on a volume whose pool can run out. Writes then reach the page cache, and their sync fails. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { atExit } from './at-exit.ts';
import { smallDisk } from './small-disk.ts';

/** Returns undefined without the right to mount, loop devices or the tools of ext4. */
export function thinVolume() {
  const pool = smallDisk(20);
  if (pool === undefined) return undefined;
  const sh = (line: string): void => void execFileSync('sh', ['-c', line], { cwd: pool, stdio: 'pipe' });
  const dir = `${pool}/mounted`;
  mkdirSync(dir);
  try {
    // The journal and the inodes keep their room in the pool, so only the content of files fails.
    sh('truncate -s 16m image && mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 image && fallocate -l 16m image && mount -o loop image mounted');
    atExit(() => sh('umount -l mounted'));
    sh('fstrim mounted');
  } catch {
    return undefined;
  }
  return {
    dir,
    /** Only write to empty files afterwards: a loop device reports no error if the first block of a request has room. */
    exhaust(): void {
      sh('sync -f mounted && fstrim mounted');
      const { bavail, bsize } = statfsSync(pool);
      writeFileSync(`${pool}/ballast`, Buffer.alloc(bavail * bsize));
    },
    extend: (): void => rmSync(`${pool}/ballast`),
    /** Forgets the page cache, as a reboot does. */
    remount: (): void => sh('umount mounted && mount -o loop image mounted'),
  };
}
