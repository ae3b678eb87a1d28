/** Faults of the system for a real server. A preloaded library has calls hang or fail while a file of that name is in the server's directory. */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Server } from './server.ts';
import { makeTempDir } from './temp-dir.ts';

export type SystemFault =
  'syncs-hang' | 'syncs-slow' | 'increment-syncs-hang' | 'syncs-beyond-shard-0-hang' | 'aof-syncs-fail' | 'writes-hang' | 'threads-fail'
  | 'shard-syncs-meet' | 'rings-fail' | 'aio-fails' | 'syncs-after-checkpoint-hang' | 'main-thread-aborts'
  | 'event-loops-fail' | 'directory-gone' | 'disk-full';

export const canInjectFaults = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0;

const source = `
  #define _GNU_SOURCE
  #include <dlfcn.h>
  #include <errno.h>
  #include <pthread.h>
  #include <stdio.h>
  #include <stdlib.h>
  #include <string.h>
  #include <sys/epoll.h>
  #include <sys/socket.h>
  #include <sys/stat.h>
  #include <sys/syscall.h>
  #include <sys/uio.h>
  #define syscall variadicSyscall
  #include <unistd.h>
  #undef syscall
  #define REAL(name) ((__typeof__(&name)) dlsym(RTLD_NEXT, #name))
  static void hang(const char *fault) { while (access(fault, F_OK) == 0) usleep(10000); }
  static int hasInPath(int file, const char *part) {
    char link[32], path[4096] = "";
    sprintf(link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, part);
  }
  /* Waits until eight syncs are under way. If they do not come, the fault ends by itself. */
  static void meet(const char *fault) {
    static _Atomic int count;
    int goal = count++ / 8 * 8 + 8;
    for (int ms = 0; count < goal && access(fault, F_OK) == 0; ms++) ms < 20000 ? usleep(1000) : unlink(fault);
  }
  static void notOnMain(void) { if (gettid() == getpid() && access("main-thread-aborts", F_OK) == 0) abort(); }
  int rename(const char *from, const char *to) { notOnMain(); return REAL(rename)(from, to); }
  int unlink(const char *path) { notOnMain(); return REAL(unlink)(path); }
  int fsync(int file) {
    notOnMain();
    if (access("shard-syncs-meet", F_OK) == 0 && hasInPath(file, "/shard-")) meet("shard-syncs-meet");
    hang("syncs-hang");
    if (access("appendonlydir/replication.reach", F_OK) == 0) hang("syncs-after-checkpoint-hang");
    if (access("syncs-slow", F_OK) == 0 && hasInPath(file, ".incr.aof")) usleep(800000);
    if (hasInPath(file, ".incr.aof")) hang("increment-syncs-hang");
    if (!hasInPath(file, "/shard-0/")) hang("syncs-beyond-shard-0-hang");
    if (access("aof-syncs-fail", F_OK) != 0 || !hasInPath(file, "/appendonlydir/")) return 0;
    errno = EIO;
    return -1;
  }
  int fdatasync(int file) { return fsync(file); }
  /* On a full disk a file has only the rest of its last block. */
  static int lacksRoom(int file, size_t count, off64_t at) {
    struct stat facts;
    if (fstat(file, &facts) != 0 || !S_ISREG(facts.st_mode) || access("disk-full", F_OK) != 0) return 0;
    if ((at < 0 ? lseek(file, 0, SEEK_CUR) : at) + count <= (facts.st_size + 4095) / 4096 * 4096) return 0;
    errno = ENOSPC;
    return 1;
  }
  ssize_t write(int file, const void *bytes, size_t count) {
    static __typeof__(&write) real;
    if (!real) real = REAL(write);
    return lacksRoom(file, count, -1) ? -1 : real(file, bytes, count);
  }
  ssize_t writev(int file, const struct iovec *parts, int count) {
    return lacksRoom(file, parts[0].iov_len, -1) ? -1 : REAL(writev)(file, parts, count);
  }
  ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t at) {
    // A replica writes its checkpoint right behind its AOF, which it may have written before the fault began.
    static _Thread_local int isBehindAof = 1;
    if (access("main-thread-aborts", F_OK) == 0) {
      int isAof = hasInPath(file, ".aof");
      if (!isAof && !(isBehindAof && hasInPath(file, "replication.reach"))) notOnMain();
      isBehindAof = isAof;
    }
    hang("writes-hang");
    return lacksRoom(file, count, at) ? -1 : REAL(pwrite64)(file, bytes, count, at);
  }
  long syscall(long number, long a, long b, long c, long d, long e, long f) {
    static __typeof__(&syscall) real;
    const char *fault = number == SYS_io_uring_setup ? "rings-fail" : number == SYS_io_setup ? "aio-fails" : NULL;
    if (!real) real = REAL(syscall);
    if (!fault || access(fault, F_OK) != 0) return real(number, a, b, c, d, e, f);
    errno = ENOMEM;
    return -1;
  }
  /* Stands for a large net.core.wmem_default. Only root can exceed wmem_max. */
  int socketpair(int family, int type, int protocol, int pair[2]) {
    int bytes = 16 << 20, result = REAL(socketpair)(family, type, protocol, pair);
    if (getenv("LARGE_SEND_BUFFERS")) setsockopt(pair[0], SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes);
    return result;
  }
  /* A file memory.max in the server's directory stands for its container's limit, which nothing enforces. */
  int open64(const char *path, int flags, int mode) {
    int isLimit = strcmp(path, "/sys/fs/cgroup/memory.max") == 0, isList = strcmp(path, "/proc/self/cgroup") == 0;
    if ((isLimit || isList) && access("memory.max", F_OK) == 0) path = isLimit ? "memory.max" : "cgroup";
    return REAL(open64)(path, flags, mode);
  }
  /* Node's own threads start before the server enters its directory. */
  static int hasEntered;
  int chdir(const char *path) { hasEntered = 1; return REAL(chdir)(path); }
  /* A new thread fails after it was created, as at the limit of open files. */
  int epoll_create1(int flags) {
    if (!hasEntered || gettid() == getpid() || access("event-loops-fail", F_OK) != 0) return REAL(epoll_create1)(flags);
    errno = EMFILE;
    return -1;
  }
  /* The working directory is deleted between the creation of a thread and its question for the name. */
  char *getcwd(char *path, size_t size) {
    if (!hasEntered || gettid() == getpid() || access("directory-gone", F_OK) != 0) return REAL(getcwd)(path, size);
    errno = ENOENT;
    return NULL;
  }
  int pthread_create(pthread_t *thread, const pthread_attr_t *traits, void *(*run)(void *), void *argument) {
    return access("threads-fail", F_OK) == 0 ? EAGAIN : REAL(pthread_create)(thread, traits, run, argument);
  }`;

/** Returns the environment for servers that are to have faults. */
export function faultEnvironment(): Record<string, string> {
  if (!canInjectFaults) return {};
  const path = join(makeTempDir('faults'), 'faults.so');
  execFileSync('cc', ['-shared', '-fPIC', '-o', path, '-xc', '-', '-ldl'], { input: source });
  return { LD_PRELOAD: path };
}

/** Shows the server a memory limit, as if its container had been resized. */
export function limitMemory({ dir }: Server, bytes: number): void {
  writeFileSync(join(dir, 'cgroup'), '0::/\n');
  writeFileSync(join(dir, 'memory.max'), `${bytes}\n`);
}

/** Begins a fault, and returns what ends it. */
export function inject({ dir }: Pick<Server, 'dir'>, fault: SystemFault): () => void {
  writeFileSync(join(dir, fault), '');
  return () => rmSync(join(dir, fault));
}
