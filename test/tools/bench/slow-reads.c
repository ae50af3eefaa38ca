// Preloaded into a node, this library delays each read that misses the page cache by READ_MS, like a slow volume.

#define _GNU_SOURCE
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_cached(int fd, off64_t from, off64_t to) {
  struct stat status;
  if (fstat(fd, &status) != 0) return true;
  if (to > status.st_size) to = status.st_size;
  if (from >= to) return true;
  char *mapping = mmap(NULL, to, PROT_NONE, MAP_SHARED, fd, 0);
  if (mapping == MAP_FAILED) return true;
  unsigned char state = 1;
  for (off64_t at = from - from % getpagesize(); at < to && (state & 1); at += getpagesize()) {
    mincore(mapping + at, 1, &state);
  }
  munmap(mapping, to);
  return state & 1;
}

ssize_t pread64(int fd, void *bytes, size_t length, off64_t position) {
  if (!is_cached(fd, position, position + length)) usleep(READ_MS * 1000);
  return syscall(SYS_pread64, fd, bytes, length, position);
}
