// Preloaded into each node of the soak test, this library delays durable writes and DNS lookups. Unlike a JavaScript
// mock, it reaches LevelDB, and it occupies a thread of the pool as a slow disk or resolver does.
// Each delayed call appends "KIND MILLISECONDS" to the file that SOAK_CALLS names.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define ORIGINAL(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

static int calls;

[[gnu::constructor]] static void open_calls() {
  calls = open(getenv("SOAK_CALLS"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
}

static double now_ms() {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static void delay(const char *kind, long ms) {
  double start_ms = now_ms();
  struct timespec left = {ms / 1000, ms % 1000 * 1000000};
  while (nanosleep(&left, &left) != 0 && errno == EINTR) continue;
  dprintf(calls, "%s %.0f\n", kind, now_ms() - start_ms);
}

static void delay_sync(int fd, void *caller) {
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  Dl_info library;
  if (dladdr(caller, &library) && strstr(library.dli_fname, "classic-level")) delay("leveldb", SYNC_MS);
  else if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/journal.")) delay("journal", SYNC_MS);
  else delay("file", SYNC_MS);
}

static void delay_if_write_through(int fd) {
  int flags = fcntl(fd, F_GETFL);
  if (flags != -1 && (flags & O_DSYNC)) delay_sync(fd, nullptr);
}

int fsync(int fd) {
  delay_sync(fd, __builtin_return_address(0));
  return ORIGINAL(fsync)(fd);
}

int fdatasync(int fd) {
  delay_sync(fd, __builtin_return_address(0));
  return ORIGINAL(fdatasync)(fd);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t position) {
  delay_if_write_through(fd);
  return ORIGINAL(pwrite64)(fd, bytes, length, position);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t position) {
  delay_if_write_through(fd);
  return ORIGINAL(pwritev64)(fd, parts, count, position);
}

// Every name resolves to the loopback address, so no query leaves the process.
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
  delay("dns", DNS_MS);
  return ORIGINAL(getaddrinfo)("127.0.0.1", service, hints, result);
}
