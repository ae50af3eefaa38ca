// Reads a log that has a remote tier. One read returns either local or remote batches, never both.

import { withTimeout } from '../../../src/lib/base/async.ts'
import { ObjectStoreError } from '../../../src/lib/ports.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'
import type { LogCore } from '../log-core.ts'
import type { SegmentRead, SegmentReadRequest } from '../segment/segment-reader.ts'
import { RemoteReadError, type RemoteRecords } from './remote-records.ts'

const NO_BYTES = new Uint8Array(0)
/** After this time, a read starts no further download. The bucket's own timeout bounds the last one. */
const READ_TIMEOUT_MS = 30_000

export interface ReadRequest extends SegmentReadRequest {
  /**
   * If set, a read does not wait for the bucket. It returns no batches and passes on the download, after which the
   * caller should read again.
   */
  readonly onDownload?: ((download: Promise<void>) => void) | undefined
}

/**
 * Complete batches, the first of which may start before the requested offset. `bytes` is shared, so copy any part that
 * you keep or modify.
 */
export interface LogRead extends SegmentRead {
  /** Set if the batches are from the bucket. The local transaction index does not cover those. */
  readonly aborted?: readonly AbortedTransaction[] | undefined
}

/** See `PartitionLog.read`. */
export function readTiered(core: LogCore, request: ReadRequest, deadlineMs?: number): LogRead | Promise<LogRead> {
  const { offset, onDownload } = request
  if (offset >= core.localStartOffset) return readLocal(core, request)
  const nothing = { bytes: NO_BYTES, nextOffset: offset }
  if (offset < core.logStartOffset)
    return offset < core.segments.all[0]!.baseOffset ? nothing : core.reader.read(request)
  if (offset >= request.endOffset || !core.state.isOpen) return nothing
  const nowMs = core.deps.clock.monotonicMs()
  let read: LogRead | Promise<void>
  try {
    read = readRemote(core, request)
  } catch (error) {
    return Promise.reject(remoteReadError(core, error))
  }
  if (!(read instanceof Promise)) return read
  if (nowMs > (deadlineMs ?? Infinity))
    return Promise.reject(remoteReadError(core, new Error(`timed out after ${READ_TIMEOUT_MS} ms`)))
  if (onDownload === undefined) return read.then(() => readTiered(core, request, deadlineMs ?? nowMs + READ_TIMEOUT_MS))
  onDownload(read)
  return nothing
}

function readRemote(core: LogCore, request: ReadRequest): LogRead | Promise<void> {
  const readTo = (end: number) => openRemote(core).read({ ...request, endOffset: Math.min(request.endOffset, end) })
  // Stopping at the local start keeps the read-ahead from downloading local records, but a batch may span it.
  const read = readTo(core.localStartOffset)
  return read instanceof Promise || read.bytes.length > 0 ? read : readTo(core.logEndOffset)
}

function readLocal(core: LogCore, request: ReadRequest): LogRead | Promise<LogRead> {
  const read = core.reader.read(request)
  if (!(read instanceof Promise)) return read
  // The segment and its transaction index may have been deleted during the read.
  return read.then((result) => (request.offset < core.localStartOffset ? readTiered(core, request) : result))
}

/** Reads from the bucket even if the batches are also on this disk. Rejects with RemoteReadError. */
export function readUploaded(core: LogCore, request: SegmentReadRequest, timeoutMs: number): Promise<LogRead> {
  const { clock, timers } = core.deps
  const deadlineMs = clock.monotonicMs() + timeoutMs
  const timedOut = () => new Error(`timed out after ${timeoutMs} ms`)
  return searchRemote(core, async (remote) => {
    for (;;) {
      const read = remote.read(request)
      if (!(read instanceof Promise)) return read
      const leftMs = Math.ceil(deadlineMs - clock.monotonicMs())
      if (leftMs <= 0) throw timedOut()
      await withTimeout(timers, read, leftMs, timedOut)
    }
  })
}

/** Rejects with RemoteReadError. */
export async function searchRemote<T>(core: LogCore, search: (remote: RemoteRecords) => Promise<T>): Promise<T> {
  try {
    return await search(openRemote(core))
  } catch (error) {
    throw remoteReadError(core, error)
  }
}

function openRemote(core: LogCore): RemoteRecords {
  core.remote ??= core.deps.remote?.openRemote?.(() => core.tierHead?.root)
  if (core.remote === undefined) throw new Error('this broker has not opened it')
  return core.remote
}

function remoteReadError({ deps: { partition, topic } }: LogCore, cause: unknown): RemoteReadError {
  // Any consumer may see this, and the store's own message names the bucket and the account.
  const reason = cause instanceof ObjectStoreError ? cause.code : (cause as Error).message
  return new RemoteReadError(`failed to read ${topic}-${partition} from the bucket: ${reason}`, { cause })
}
