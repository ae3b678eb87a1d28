// Clients inside the server, so that no load generator takes a core. This library is preloaded into Tessera (with
// `socket-driver epoll`), Redis or Valkey, and shares the file $INSIDE_FILE with inside-server.ts.
//
// A connection from 127.77.H.L is client H * 256 + L. Reading from it gives prepared exchanges, and replies are only
// counted. Client I of N sends the exchanges I, I + N, ... over and over, one at a time.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

enum { clients_max = 1024, exchanges_max = 1 << 16, fds_max = 8192, completions_max = 1024 };
enum { client_network = 127 << 8 | 77, real_events_min = 8, idle_wait_ms = 20 };

typedef struct {
  volatile long done, errors, owed_replies, unsent_bytes;
  long offset, sent_exchanges;
  long bulk_bytes_left, number, type, is_negative;  // the state of the reply parser
  long padding[6];
} Client;
typedef struct { long offset, bytes, replies; } Exchange;

static struct {
  volatile long clients, active_clients, exchanges, padding[13];
  Client client[clients_max];
  Exchange exchange[exchanges_max];
  char requests[];
} *shared;

// The kernel's ring of completions for io_submit.
typedef struct {
  unsigned id, capacity, head, tail, magic, features[2], header_bytes;
  struct io_event completion[completions_max];
} Ring;

static struct { volatile int epoll, events; epoll_data_t data; } watched[clients_max];
static Client *clients_by_fd[fds_max];

#define REAL(name) ({ static __typeof__(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

__attribute__((constructor)) static void map_shared_file(void) {
  struct stat status = {0};
  int fd = open(getenv("INSIDE_FILE"), O_RDWR | O_CLOEXEC);
  fstat(fd, &status);
  shared = mmap(0, status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (shared != MAP_FAILED) return;
  perror("cannot map INSIDE_FILE");
  exit(1);
}

static Client *client_of(unsigned fd) { return fd < fds_max ? clients_by_fd[fd] : 0; }

static long min(long a, long b) { return a < b ? a : b; }

static int is_readable(Client *c) {
  return c->unsent_bytes || (!c->owed_replies && c - shared->client < shared->active_clients);
}

// Subtracts RESP2 values from the owed replies. An array adds its elements.
static void count_replies(Client *c, const char *at, const char *end) {
  long owed = c->owed_replies;
  while (at < end) {
    if (c->bulk_bytes_left) {
      long skipped = min(end - at, c->bulk_bytes_left);
      at += skipped;
      c->bulk_bytes_left -= skipped;
      if (!c->bulk_bytes_left) owed--;
      continue;
    }
    char byte = *at++;
    if (!c->type) {
      c->type = byte;
      c->number = c->is_negative = 0;
      if (byte == '-') c->errors++;
    } else if (byte == '\n') {
      if (c->type == '$' && !c->is_negative) c->bulk_bytes_left = c->number + 2;
      else owed += (c->type == '*' && !c->is_negative ? c->number : 0) - 1;
      c->type = 0;
    } else if (c->type == '$' || c->type == '*') {
      if (byte == '-') c->is_negative = 1;
      else if (byte != '\r') c->number = c->number * 10 + byte - '0';
    }
  }
  if (owed < 0) c->errors++;
  if (c->owed_replies && !owed) c->done++;
  c->owed_replies = owed;
}

ssize_t read(int fd, void *target, size_t room) {
  Client *c = client_of(fd);
  if (!c) return REAL(read)(fd, target, room);
  if (!is_readable(c)) {
    errno = EAGAIN;
    return -1;
  }
  if (!c->unsent_bytes) {
    long index = c - shared->client + c->sent_exchanges++ * shared->clients;
    Exchange *next = &shared->exchange[index % shared->exchanges];
    c->offset = next->offset;
    c->unsent_bytes = next->bytes;
    c->owed_replies = next->replies;
  }
  long bytes = min(c->unsent_bytes, room);
  memcpy(target, shared->requests + c->offset, bytes);
  c->offset += bytes;
  c->unsent_bytes -= bytes;
  return bytes;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  Client *c = client_of(fd);
  if (!c) return REAL(writev)(fd, parts, count);
  long bytes = 0;
  for (int i = 0; i < count; i++) {
    count_replies(c, parts[i].iov_base, (char *)parts[i].iov_base + parts[i].iov_len);
    bytes += parts[i].iov_len;
  }
  return bytes;
}

ssize_t write(int fd, const void *source, size_t bytes) {
  return client_of(fd) ? writev(fd, &(struct iovec){(void *)source, bytes}, 1) : REAL(write)(fd, source, bytes);
}

int close(int fd) {
  if (client_of(fd)) clients_by_fd[fd] = 0;
  return REAL(close)(fd);
}

static Client *client_by_address(int fd) {
  struct sockaddr_in peer = {0};
  if (getpeername(fd, (void *)&peer, &(socklen_t){sizeof peer}) || peer.sin_family != AF_INET) return 0;
  uint32_t address = ntohl(peer.sin_addr.s_addr);
  return address >> 16 == client_network ? &shared->client[address % clients_max] : 0;
}

int epoll_ctl(int epoll, int operation, int fd, struct epoll_event *event) {
  if ((unsigned)fd < fds_max && !client_of(fd)) clients_by_fd[fd] = client_by_address(fd);
  if (client_of(fd)) {
    int i = client_of(fd) - shared->client;
    if (operation != EPOLL_CTL_DEL) {
      watched[i].data = event->data;
      watched[i].events = event->events;
      watched[i].epoll = epoll;
    } else if (watched[i].epoll == epoll) {
      watched[i].epoll = 0;
    }
  }
  return REAL(epoll_ctl)(epoll, operation, fd, event);
}

int epoll_wait(int epoll, struct epoll_event *events, int room, int ms) {
  static __thread int next;
  int count = 0;
  for (int left = shared->clients; left > 0 && count < room - real_events_min; left--) {
    if (++next >= shared->clients) next = 0;
    if (watched[next].epoll != epoll) continue;
    // Nothing wakes the server when its clients become active.
    if ((unsigned)ms > idle_wait_ms) ms = idle_wait_ms;
    if (watched[next].events & EPOLLIN && is_readable(&shared->client[next])) {
      events[count++] = (struct epoll_event){EPOLLIN, watched[next].data};
    }
  }
  int others = REAL(epoll_wait)(epoll, events + count, room - count, count ? 0 : ms);
  return others < 0 && count ? count : count + others;
}

static int submit(Ring *ring, int count, struct iocb **requests) {
  for (int i = 0; i < count; i++) {
    struct iocb *r = requests[i];
    long bytes = r->aio_lio_opcode == IOCB_CMD_PREAD ? read(r->aio_fildes, (void *)r->aio_buf, r->aio_nbytes)
                                                     : write(r->aio_fildes, (void *)r->aio_buf, r->aio_nbytes);
    ring->completion[ring->tail] = (struct io_event){r->aio_data, (long)r, bytes < 0 ? -errno : bytes};
    ring->tail = (ring->tail + 1) % completions_max;
  }
  return count;
}

// Tessera reads and writes its sockets in batches, with io_submit.
long syscall(long number, long a, long b, long c, long d, long e, long f) {
  switch ((int)number) {
    case SYS_io_setup:
      *(Ring **)b = malloc(sizeof(Ring));
      **(Ring **)b = (Ring){.capacity = completions_max, .magic = 0xa10a10a1, .header_bytes = 32};
      return 0;
    case SYS_io_destroy:
      return 0;
    case SYS_io_submit:
      return submit((Ring *)a, b, (struct iocb **)c);
    default:
      return REAL(syscall)(number, a, b, c, d, e, f);
  }
}
