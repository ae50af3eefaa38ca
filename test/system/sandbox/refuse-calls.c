// Usage: refuse-calls ERRNO NAME,… COMMAND…
// Runs a command, and all its descendants, under a seccomp filter that makes the named system calls fail.

#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

// A call matches if `(argument & mask) == value`.
static const struct { const char *name; int call, argument; unsigned mask, value; } RULES[] = {
#ifdef SYS_chmod
  { "chmod", SYS_chmod }, { "link", SYS_link },
#endif
  { "chmod", SYS_fchmod }, { "chmod", SYS_fchmodat },
  { "link", SYS_linkat },
  { "utimes", SYS_utimensat },
  { "statfs", SYS_statfs }, { "statfs", SYS_fstatfs },
  { "flock", SYS_flock },
  { "O_DIRECT", SYS_openat, 2, O_DIRECT, O_DIRECT },
  { "sendfile", SYS_sendfile },
  { "mincore", SYS_mincore },
  { "inotify", SYS_inotify_init1 },
  { "priority", SYS_setpriority }, { "priority", SYS_getpriority },
  { "affinity", SYS_sched_getaffinity },
  { "title", SYS_prctl, 0, ~0u, PR_SET_NAME },
  { "socket-options", SYS_setsockopt, 1, ~0u, IPPROTO_TCP },
  { "socket-options", SYS_setsockopt, 2, ~0u, SO_KEEPALIVE },
  { "socket-options", SYS_setsockopt, 2, ~0u, SO_RCVBUF },
  { "interfaces", SYS_socket, 0, ~0u, AF_NETLINK },
};
constexpr size_t RULE_COUNT = sizeof RULES / sizeof *RULES;
#define LOAD(offset) (struct sock_filter) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
#define SKIP_UNLESS(value, count) (struct sock_filter) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define RETURN(action) (struct sock_filter) BPF_STMT(BPF_RET | BPF_K, action)

int main(int argc, char **argv) {
  if (argc < 4) return 2;
  static struct sock_filter code[6 * RULE_COUNT + 1];
  unsigned short length = 0;
  for (size_t at = 0; at < RULE_COUNT; at++) {
    if (strstr(argv[2], RULES[at].name) == nullptr) continue;
    code[length++] = LOAD(offsetof(struct seccomp_data, nr));
    code[length++] = SKIP_UNLESS(RULES[at].call, 4);
    code[length++] = LOAD(offsetof(struct seccomp_data, args) + 8 * RULES[at].argument);
    code[length++] = (struct sock_filter) BPF_STMT(BPF_ALU | BPF_AND | BPF_K, RULES[at].mask);
    code[length++] = SKIP_UNLESS(RULES[at].value, 1);
    code[length++] = RETURN(SECCOMP_RET_ERRNO | atoi(argv[1]));
  }
  if (length == 0) return fprintf(stderr, "no rule for %s\n", argv[2]), 2;
  code[length++] = RETURN(SECCOMP_RET_ALLOW);
  struct sock_fprog program = { length, code };
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0)
    execvp(argv[3], argv + 3);
  perror("refuse-calls");
  return 2;
}
