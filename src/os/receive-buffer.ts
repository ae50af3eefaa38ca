// Sets the size of a TCP socket's receive buffer (SO_RCVBUF). Node.js has no API for this, so the optional package
// koffi calls the C library. The package is loaded on first use. Without it, the operating system picks the size.

import Module from 'node:module'
import type { Socket } from 'node:net'

/** The values of SOL_SOCKET and SO_RCVBUF, and the C library, of each supported platform. */
const PLATFORMS: Partial<Record<NodeJS.Platform, { level: number; option: number; library: string }>> = {
  linux: { level: 1, option: 8, library: 'libc.so.6' },
  darwin: { level: 0xffff, option: 0x1002, library: 'libSystem.B.dylib' }
}

type SetSize = (fd: number, bytes: number) => boolean
type SetSocketOption = (fd: number, level: number, option: number, value: Int32Array, length: number) => number

/** The part of koffi that is used. Its own types are not imported, because the package may be absent. */
interface Koffi {
  load(library: string): { func(declaration: string): SetSocketOption }
}

let setSize: SetSize | undefined

/** Returns false if the size could not be set. `socket` may be a TLS socket. */
export function setReceiveBufferSize(socket: Socket, bytes: number): boolean {
  const fd = (Reflect.get(socket, '_handle') as { fd?: number } | null | undefined)?.fd
  if (fd === undefined || fd < 0) return false
  setSize ??= loadSetSize()
  return setSize(fd, bytes)
}

function loadSetSize(): SetSize {
  const platform = PLATFORMS[process.platform]
  if (platform === undefined) return () => false
  try {
    // In a CommonJS bundle, `import.meta` is empty.
    const koffi = Module.createRequire(import.meta.url ?? __filename)('koffi') as Koffi
    const setsockopt = koffi.load(platform.library).func('int setsockopt(int, int, int, const void *, uint32_t)')
    return (fd, bytes) => setsockopt(fd, platform.level, platform.option, Int32Array.of(bytes), 4) === 0
  } catch (error) {
    // The package is not installed, or has no binary for this machine.
    if (!(error instanceof Error)) throw error
    return () => false
  }
}
