// Measures the hardware limits without any Weir code: loopback TCP throughput and synced writes.

import { spawn } from 'node:child_process'
import { randomFillSync } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, constants, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { join } from 'node:path'

import { alignedBuffer } from '../../../src/lib/base/aligned-buffer.ts'

const LOOP_MS = 1_500
const CONNECT_MS = 30_000
const CHUNK_BYTES = 1024 * 1024
const MB = 1e6
/** A write loop wraps around at this file size, so that it does not fill the disk. */
const FILE_BYTES_MAX = 512 * 1024 * 1024
/** The default size of Node's thread pool. */
const BULK_WRITERS = 4
const BULK_BYTES = 8 * 1024 * 1024

/** The rates of writers that sync every small write. A broker can exceed them, because it syncs many writes at once. */
export interface DiskLimits {
  /** The rate of sequential 4 KiB appends, each followed by fdatasync. */
  readonly syncsPerSecond: number
  readonly syncP50Ms: number
  readonly mbPerSecond16: number
  readonly mbPerSecond128: number
  /** The combined rate of synced 4 KiB appends from three concurrent processes. */
  readonly threeSyncsPerSecond: number
  /** The throughput per process when three processes append and sync concurrently. */
  readonly threeMbPerSecond16: number
  readonly threeMbPerSecond128: number
}

/**
 * Measures the speed of synced writes in `dir`, which should be on the same disk as the cluster's data. `mainFile` is
 * the script that is spawned for each concurrent writer.
 */
export async function diskLimits(dir: string, mainFile: string): Promise<DiskLimits> {
  const mbPerSecond = ({ perSecond }: { readonly perSecond: number }, bytes: number) => (perSecond * bytes) / MB
  const small = diskLoop(join(dir, 'limit-1'), 4_096, LOOP_MS)
  const at16 = diskLoop(join(dir, 'limit-1'), 16_384, LOOP_MS)
  const at128 = diskLoop(join(dir, 'limit-1'), 131_072, LOOP_MS)
  const three = async (bytes: number) => {
    const loops = await Promise.all([1, 2, 3].map((one) => childLoop(mainFile, join(dir, `limit-${one}`), bytes)))
    return { perSecond: loops.reduce((sum, perSecond) => sum + perSecond, 0) }
  }
  const threeSmall = await three(4_096)
  const three16 = await three(16_384)
  const three128 = await three(131_072)
  return {
    syncsPerSecond: small.perSecond,
    syncP50Ms: small.p50Ms,
    mbPerSecond16: mbPerSecond(at16, 16_384),
    mbPerSecond128: mbPerSecond(at128, 131_072),
    threeSyncsPerSecond: threeSmall.perSecond,
    threeMbPerSecond16: mbPerSecond(three16, 16_384) / 3,
    threeMbPerSecond128: mbPerSecond(three128, 131_072) / 3
  }
}

/** Runs a loop that writes a block of size `bytes` and calls fdatasync. Stops after `forMs` and deletes the file. */
function diskLoop(
  file: string,
  bytes: number,
  forMs: number
): {
  readonly perSecond: number
  readonly p50Ms: number
} {
  const block = Buffer.alloc(bytes, 'x')
  const handle = openSync(file, 'w')
  const took: number[] = []
  const beganMs = performance.now()
  try {
    for (let nowMs = beganMs, at = 0; nowMs - beganMs < forMs; at = (at + bytes) % FILE_BYTES_MAX) {
      writeSync(handle, block, 0, bytes, at)
      fdatasyncSync(handle)
      const thenMs = performance.now()
      took.push(thenMs - nowMs)
      nowMs = thenMs
    }
  } finally {
    closeSync(handle)
    rmSync(file, { force: true })
  }
  const seconds = (performance.now() - beganMs) / 1000
  return { perSecond: took.length / seconds, p50Ms: took.sort((a, b) => a - b)[took.length >> 1] ?? 0 }
}

/**
 * Measures the bandwidth of the disk of `dir`, which no server that syncs its writes can exceed. Concurrent writers
 * write large blocks sequentially, and sync each block. They use direct I/O where the platform has it, because the CPU
 * cost of the page cache can otherwise halve the result.
 */
export async function syncedWriteMbPerSecond(dir: string, seconds: number): Promise<number> {
  const block = randomFillSync(alignedBuffer(BULK_BYTES))
  const files = Array.from({ length: BULK_WRITERS }, (_, index) => join(dir, `limit-${index}`))
  const beganMs = performance.now()
  let bytes = 0
  const write = async (file: string) => {
    const handle = await open(file, constants.O_WRONLY | constants.O_CREAT | constants.O_DIRECT)
    try {
      for (let at = 0; performance.now() - beganMs < seconds * 1000; at = (at + BULK_BYTES) % FILE_BYTES_MAX) {
        const { bytesWritten } = await handle.write(block, 0, BULK_BYTES, at)
        await handle.datasync()
        bytes += bytesWritten
      }
    } finally {
      await handle.close()
    }
  }
  try {
    await Promise.all(files.map(write))
    return bytes / MB / ((performance.now() - beganMs) / 1000)
  } finally {
    await Promise.all(files.map((file) => rm(file, { force: true })))
  }
}

/** The subcommand that runs one write loop and prints its syncs per second. */
export const DISK_LOOP = 'disk-loop'

export function runDiskLoop(args: readonly string[]): void {
  const [file, bytes] = args
  process.stdout.write(`${diskLoop(file!, Number(bytes), LOOP_MS).perSecond}\n`)
}

async function childLoop(mainFile: string, file: string, bytes: number): Promise<number> {
  const child = spawn(process.execPath, [mainFile, DISK_LOOP, file, String(bytes)], {
    stdio: ['ignore', 'pipe', 'inherit']
  })
  let text = ''
  child.stdout.on('data', (part: Buffer) => {
    text += part.toString()
  })
  await once(child, 'close')
  return Number(text)
}

// ---- network ------------------------------------------------------------------------------------------------

/** Measures the throughput of one TCP connection to another process that discards the data. */
export async function loopbackMbPerSecond(mainFile: string): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const child = spawn(process.execPath, [mainFile, TCP_SINK, String(port)], { stdio: ['ignore', 'ignore', 'inherit'] })
  try {
    const [socket] = (await once(server, 'connection', { signal: AbortSignal.timeout(CONNECT_MS) })) as [Socket]
    const mbPerSecond = await measureThroughput(socket)
    socket.destroy()
    return mbPerSecond
  } finally {
    child.kill('SIGKILL')
    server.close()
  }
}

async function measureThroughput(socket: Socket): Promise<number> {
  const chunk = Buffer.alloc(CHUNK_BYTES, 'x')
  const beganMs = performance.now()
  let chunks = 0
  while (performance.now() - beganMs < LOOP_MS) {
    chunks++
    if (!socket.write(chunk)) await once(socket, 'drain')
  }
  return (chunks * CHUNK_BYTES) / MB / ((performance.now() - beganMs) / 1000)
}

/** The subcommand that connects to a port and discards all incoming data. */
export const TCP_SINK = 'tcp-sink'

export function runTcpSink([port]: readonly string[]): void {
  // Without `onread`, Node allocates a buffer for every 64 KiB, which would limit the throughput.
  connect({
    host: '127.0.0.1',
    port: Number(port),
    onread: { buffer: Buffer.alloc(CHUNK_BYTES), callback: () => true }
  })
}
