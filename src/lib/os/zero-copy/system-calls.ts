// The system calls for zero-copy reads. Their types and flags are those of Linux on x64 and arm64.

import { lazyLibc } from '../libc.ts'

export const IS_SUPPORTED_PLATFORM = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
export const O_CLOEXEC = 0x80000
export const O_NONBLOCK = 0x800
export const PROT_NONE = 0
export const MAP_SHARED = 1

export const systemCalls = lazyLibc({
  sendfile: 'long sendfile(int, int, void *, size_t)',
  send: 'long send(int, const void *, size_t, int)',
  read: 'long read(int, void *, size_t)',
  close: 'int close(int)',
  dup3: 'int dup3(int, int, int)',
  pipe2: 'int pipe2(void *, int)',
  pageBytes: 'int getpagesize()',
  mmap: 'intptr_t mmap(intptr_t, size_t, int, int, int, long)',
  munmap: 'int munmap(intptr_t, size_t)',
  mincore: 'int mincore(intptr_t, size_t, void *)',
  inotifyInit: 'int inotify_init1(int)',
  inotifyAdd: 'int inotify_add_watch(int, const char *, uint32_t)',
  inotifyRemove: 'int inotify_rm_watch(int, int)'
})

export type SystemCalls = NonNullable<ReturnType<typeof systemCalls>>

/** A 64-bit file offset, low half first. */
const offset = new Uint32Array(2)

/** Returns the number of bytes sent, which is 0 if the target is full or the call fails. */
export function sendFile(target: number, file: number, position: number, length: number): number {
  offset[0] = position
  offset[1] = position / 2 ** 32
  return Math.max(systemCalls()?.sendfile(target, file, offset, length) ?? 0, 0)
}

/** Returns a path of an open file that is valid even after a rename or deletion. */
export function pathOfDescriptor(fd: number): string {
  return `/proc/self/fd/${fd}`
}
