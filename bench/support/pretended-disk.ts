/** Gives servers a disk whose syncs take a set time, by a preloaded library. It needs Linux and a C compiler. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { makeTempDir } from '../../test/support/temp-dir.ts';
import type { Contestant } from './contestants.ts';

export interface PretendedDisk {
  readonly syncMs: number;
  /** Any number of syncs may overlap, but only so many begin in a second. */
  readonly syncsPerSecond: number;
}

const source = `
  #include <pthread.h>
  #include <time.h>
  #include <unistd.h>
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  static double nextUs;
  int fsync(int file) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    double nowUs = now.tv_sec * 1e6 + now.tv_nsec / 1e3;
    pthread_mutex_lock(&lock);
    double beginUs = nextUs > nowUs ? nextUs : nowUs;
    nextUs = beginUs + GAP_US;
    pthread_mutex_unlock(&lock);
    usleep(beginUs - nowUs + SYNC_US);
    return 0;
  }
  int fdatasync(int file) { return fsync(file); }`;

export function onDisk(contestant: Contestant, { syncMs, syncsPerSecond }: PretendedDisk): Contestant {
  const path = join(makeTempDir('disk'), 'disk.so');
  execFileSync('cc', ['-shared', '-fPIC', `-DSYNC_US=${syncMs * 1000}`, `-DGAP_US=${1e6 / syncsPerSecond}`, '-o', path, '-xc', '-'], { input: source });
  return {
    ...contestant,
    start: (config, port) => {
      const before = process.env['LD_PRELOAD'] ?? '';
      process.env['LD_PRELOAD'] = path;
      return contestant.start(config, port).finally(() => { process.env['LD_PRELOAD'] = before; });
    },
  };
}
