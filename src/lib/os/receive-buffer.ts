// Sets the size of a TCP socket's receive buffer (SO_RCVBUF). If the C library cannot be called, the operating system
// picks the size.

import type { Socket } from 'node:net'

import { descriptorOf, lazyLibc } from './libc.ts'

const [SOL_SOCKET, SO_RCVBUF] = process.platform === 'darwin' ? [0xffff, 0x1002] : [1, 8]

const libc = lazyLibc({ setsockopt: 'int setsockopt(int, int, int, const void *, uint32_t)' })

/** Returns false if the size could not be set. `socket` may be a TLS socket. */
export function setReceiveBufferSize(socket: Socket, bytes: number): boolean {
  const fd = descriptorOf(socket)
  return fd !== undefined && libc()?.setsockopt(fd, SOL_SOCKET, SO_RCVBUF, Int32Array.of(bytes), 4) === 0
}
