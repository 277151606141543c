// Preloaded into a broker, it makes system calls short, late or fail, and counts them.
//
// KQ_SHIM_COUNTS names a file of 64-bit counters, in the order of the enum below.
// The runtime's own reads and writes never get EAGAIN or a short read: with edge-triggered
// epoll, no kernel does that.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { THREAD_SENDS, THREAD_SENDFILES, POLLED_READS, FAULTS, FAILED_ACCEPTS, BAD_DESCRIPTORS, COUNTERS };

static long unshared[COUNTERS], *counts = unshared;

__attribute__((constructor)) static void map_counts(void) {
  const char *path = getenv("KQ_SHIM_COUNTS");
  int file = path ? open(path, O_RDWR) : -1;
  if (file < 0) return;
  counts = mmap(0, sizeof unshared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  syscall(SYS_close, file);
}

static void count(int counter) { __sync_fetch_and_add(&counts[counter], 1); }

static unsigned next_random(void) {
  static __thread unsigned state;
  if (!state) state = syscall(SYS_gettid) * 2654435761u | 1;
  state ^= state << 13;
  state ^= state >> 17;
  state ^= state << 5;
  return state >> 4;
}

static int one_in(int calls) { return next_random() % calls == 0; }

static int is_main_thread(void) { return syscall(SYS_gettid) == getpid(); }

// Widens the races between threads.
static void maybe_pause(void) {
  if (one_in(200)) usleep(next_random() % 2000);
}

static int maybe_fail(int calls) {
  static const int errors[] = {EINTR, EAGAIN, ENOBUFS};
  if (!one_in(calls)) return 0;
  count(FAULTS);
  errno = errors[next_random() % 3];
  return 1;
}

static size_t maybe_shorten(size_t size) {
  if (size < 2 || !one_in(30)) return size;
  count(FAULTS);
  return 1 + next_random() % (size - 1);
}

// A call on a closed descriptor could just as well have reached its next owner.
static long checked(long result) {
  if (result < 0 && (errno == EBADF || errno == ENOTSOCK)) count(BAD_DESCRIPTORS);
  return result;
}

// Only kq's own calls have both flags. The runtime's signal handler wakes a thread by a send with
// MSG_DONTWAIT alone, and never retries it: a fault there would lose the signal.
static int is_own_call(int flags) { return (flags & MSG_DONTWAIT) && (flags & MSG_NOSIGNAL); }

ssize_t send(int socket, const void *bytes, size_t size, int flags) {
  maybe_pause();
  if (is_own_call(flags)) {
    if (!is_main_thread()) count(THREAD_SENDS);
    if (maybe_fail(30)) return -1;
    size = maybe_shorten(size);
  }
  return checked(syscall(SYS_sendto, socket, bytes, size, flags, 0, 0));
}

ssize_t recv(int socket, void *bytes, size_t size, int flags) {
  if (is_own_call(flags)) {
    count(POLLED_READS);
    if (maybe_fail(300)) return -1;
  }
  return checked(syscall(SYS_recvfrom, socket, bytes, size, flags, 0, 0));
}

ssize_t sendfile(int socket, int file, off_t *position, size_t size) {
  maybe_pause();
  if (!is_main_thread()) count(THREAD_SENDFILES);
  if (maybe_fail(30)) return -1;
  return checked(syscall(SYS_sendfile, socket, file, position, maybe_shorten(size)));
}

ssize_t pread(int file, void *bytes, size_t size, off_t position) {
  maybe_pause();
  return checked(syscall(SYS_pread64, file, bytes, maybe_shorten(size), position));
}

ssize_t pwrite(int file, const void *bytes, size_t size, off_t position) {
  maybe_pause();
  size = maybe_shorten(size);
  // A direct write can end only at a block's end.
  if (fcntl(file, F_GETFL) & O_DIRECT) size = (size + 4095) / 4096 * 4096;
  return checked(syscall(SYS_pwrite64, file, bytes, size, position));
}

int accept4(int listener, struct sockaddr *address, socklen_t *size, int flags) {
  static const int small_buffer = 32768;
  if (one_in(25)) {
    count(FAILED_ACCEPTS);
    errno = one_in(2) ? EMFILE : ECONNABORTED;
    return -1;
  }
  int socket = syscall(SYS_accept4, listener, address, size, flags);
  // Gives real short writes.
  if (socket >= 0 && one_in(2)) setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &small_buffer, sizeof small_buffer);
  return socket;
}

int close(int descriptor) {
  maybe_pause();
  return descriptor < 0 ? syscall(SYS_close, descriptor) : checked(syscall(SYS_close, descriptor));
}

// kq looks its functions up in the C library's handle, which skips preloaded libraries.
void *dlsym(void *handle, const char *name) {
  static void *(*next)(void *, const char *);
  if (!next) next = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
  if (!next) next = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.2.5");
#define REPLACE(function) \
  if (handle != RTLD_NEXT && handle != RTLD_DEFAULT && !strcmp(name, #function)) return function;
  REPLACE(send) REPLACE(recv) REPLACE(sendfile) REPLACE(pread) REPLACE(pwrite) REPLACE(close)
  return next(handle, name);
}
