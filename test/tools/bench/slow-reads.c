// Preloaded into a node, this library delays each read that misses the page cache by READ_MS, like a slow volume. A
// write to a part of an uncached page is delayed too, because the kernel first reads that page.

#define _GNU_SOURCE
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static bool is_cached(int fd, off64_t from, off64_t to) {
  struct stat status;
  if (fstat(fd, &status) != 0) return true;
  if (to > status.st_size) to = status.st_size;
  if (from >= to) return true;
  char *mapping = mmap(nullptr, to, PROT_NONE, MAP_SHARED, fd, 0);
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

static void delay_write(int fd, off64_t from, off64_t to) {
  if (from % getpagesize() != 0 && !is_cached(fd, from - 1, from)) usleep(READ_MS * 1000);
  else if (to % getpagesize() != 0 && !is_cached(fd, to, to + 1)) usleep(READ_MS * 1000);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t position) {
  delay_write(fd, position, position + length);
  return syscall(SYS_pwrite64, fd, bytes, length, position);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t position) {
  off64_t end = position;
  for (int part = 0; part < count; part++) end += parts[part].iov_len;
  delay_write(fd, position, end);
  return syscall(SYS_pwritev, fd, parts, count, position, 0);
}
