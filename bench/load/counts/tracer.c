// Counts the instructions of a thread on x86-64. tracer.ts builds this file twice.
//
// As a program, `tracer THREAD` single-steps that thread until it ends. Whenever the thread is about to wait for
// events, a line tells how many instructions it has executed since its last wait. `tracer` alone tries out ptrace.
//
// With -DPRELOADED it is a library for the server, which maps $CLOCK_FILE. Once the clock is stopped, time advances
// by only 1 ns with each reading, so that no request seems slow and no timer becomes due.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#ifdef PRELOADED

// As in tracer.ts.
static volatile struct { long is_stopped, wall_ns, uptime_ns, passed_ns; } *shared;

static void map_clock(void) {
  int file = open(getenv("CLOCK_FILE"), O_RDWR);
  shared = mmap(0, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
}

// The tracer is the server's sibling, and Yama admits only ancestors unless the server names a process.
__attribute__((constructor)) static void admit_tracer(void) { prctl(PR_SET_PTRACER, getppid(), 0, 0, 0); }

int clock_gettime(clockid_t id, struct timespec *time) {
  static int (*real)(clockid_t, struct timespec *);
  if (!real) {
    map_clock();
    real = dlsym(RTLD_NEXT, "clock_gettime");
  }
  int is_cpu_time = id < 0 || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID;
  if (!shared->is_stopped || is_cpu_time) return real(id, time);
  long ns = (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ? shared->wall_ns : shared->uptime_ns);
  ns += ++shared->passed_ns;
  *time = (struct timespec){ns / 1000000000, ns % 1000000000};
  return 0;
}

int gettimeofday(struct timeval *value, void *zone) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  *value = (struct timeval){time.tv_sec, time.tv_nsec / 1000};
  return 0;
}

#else

// `code` has the first 8 bytes of an instruction. This tells the NOPs of any length, with which compilers align code.
static int is_padding(unsigned long code) {
  while ((code & 0xff) == 0x66 || (code & 0xff) == 0x2e) code >>= 8;
  return (code & 0xff) == 0x90 || (code & 0xffff) == 0x1f0f;
}

// Tells a `syscall` that asks io_uring for a completion, or epoll for events with a timeout other than 0.
static int is_wait(unsigned long code, const struct user_regs_struct *registers) {
  if ((code & 0xffff) != 0x050f) return 0;
  if (registers->rax == SYS_io_uring_enter) return (int)registers->rdx != 0;
  return (registers->rax == SYS_epoll_wait || registers->rax == SYS_epoll_pwait) && (int)registers->r10 != 0;
}

static int try_ptrace(void) {
  pid_t child = fork();
  if (child == 0) return pause();
  int has_failed = child < 0 || ptrace(PTRACE_SEIZE, child, 0, 0) != 0;
  if (has_failed) perror("ptrace");
  if (child > 0 && kill(child, SIGKILL) == 0) waitpid(child, 0, 0);
  return has_failed;
}

// A step is faster if it wakes no other core.
static void share_core(pid_t thread) {
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  CPU_SET(sched_getcpu(), &cpus);
  sched_setaffinity(0, sizeof cpus, &cpus);
  sched_setaffinity(thread, sizeof cpus, &cpus);
}

int main(int argc, char **argv) {
  if (argc < 2) return try_ptrace();
  pid_t thread = atoi(argv[1]);
  share_core(thread);
  if (ptrace(PTRACE_SEIZE, thread, 0, 0) || ptrace(PTRACE_INTERRUPT, thread, 0, 0)) return perror("ptrace"), 1;
  unsigned long count = 0, last_address = 0;
  for (int status; waitpid(thread, &status, __WALL) == thread && WIFSTOPPED(status);) {
    struct user_regs_struct registers;
    ptrace(PTRACE_GETREGS, thread, 0, &registers);
    // `rep movsb` stops at each byte, and counts once.
    if (registers.rip != last_address) {
      last_address = registers.rip;
      unsigned long code = ptrace(PTRACE_PEEKTEXT, thread, last_address, 0);
      count += !is_padding(code);
      if (is_wait(code, &registers)) {
        dprintf(STDOUT_FILENO, "%lu\n", count);
        count = 0;
      }
    }
    ptrace(PTRACE_SINGLESTEP, thread, 0, WSTOPSIG(status) == SIGTRAP ? 0L : (long)WSTOPSIG(status));
  }
  return 0;
}

#endif
