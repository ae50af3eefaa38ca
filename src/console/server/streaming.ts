// Streamed responses, for searches, live tails and downloads. Validate the request before starting one, because the
// status is sent first. The producer must stop when `c.var.signal` is aborted, after which every write rejects.

import { deferred } from '../../base/async.ts'
import type { Timer } from '../../ports.ts'
import type { ConsoleContext } from './context.ts'
import { ApiError, errorBody, toApiError } from './errors.ts'

export const STREAMS_MAX = 16
const STREAM_MS_MAX = 3_600_000
const BUFFERED_BYTES = 256 * 1024
const HEARTBEAT_MS = 15_000

/** Resolves when the client is ready for more, so a producer that awaits each call needs no other flow control. */
export type Write<T> = (value: T) => Promise<void>

/**
 * Responds with one JSON value per line. If `produce` fails, the last line is an `ErrorBody`. The client must skip empty
 * lines, which keep an idle connection open.
 */
export function streamJson<T>(c: ConsoleContext, produce: (send: Write<T>) => Promise<void>): Response {
  const body = openStream(c, true, (write) => produce((value) => write(`${JSON.stringify(value)}\n`)))
  return c.body(body, 200, { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' })
}

/**
 * Responds with a file to save. If `produce` fails or writes nothing for a minute, the connection is closed, so that the
 * browser does not take a partial file for a complete one.
 */
export function streamDownload(
  c: ConsoleContext,
  fileName: string,
  produce: (write: Write<string | Uint8Array>) => Promise<void>
): Response {
  return c.body(openStream(c, false, produce), 200, {
    'content-type': 'application/octet-stream',
    'content-disposition': `attachment; filename="${fileName.replaceAll(/[^\w.-]/g, '_')}"`
  })
}

function openStream(
  c: ConsoleContext,
  isJson: boolean,
  produce: (write: Write<string | Uint8Array>) => Promise<void>
): ReadableStream<Uint8Array> {
  const { streams, timers } = c.env
  const { abort, signal } = c.var
  signal.throwIfAborted()
  if (streams.size >= STREAMS_MAX) {
    const message = `too many concurrent searches, live tails and downloads on this broker (limit ${STREAMS_MAX})`
    throw new ApiError(429, 'CONSOLE_BUSY', message, "stop one of them, or use another broker's console")
  }
  streams.add(signal)
  let controller!: ReadableStreamDefaultController<Uint8Array>
  let demand = deferred<void>()
  let isOpen = true
  const stream = new ReadableStream<Uint8Array>(
    {
      start: (created) => {
        controller = created
      },
      pull: () => {
        demand.resolve()
        demand = deferred()
      },
      cancel: () => {
        isOpen = false
      }
    },
    new ByteLengthQueuingStrategy({ highWaterMark: BUFFERED_BYTES })
  )
  const enqueue = (data: string | Uint8Array) => {
    if (isOpen) controller.enqueue(typeof data === 'string' ? Buffer.from(data) : data)
  }
  const beat = (): Timer =>
    timers.after(HEARTBEAT_MS, () => {
      if (isJson) enqueue('\n')
      heartbeat = beat()
    })
  let heartbeat = beat()
  const deadline = timers.after(STREAM_MS_MAX, () => {
    abort(new ApiError(504, 'REQUEST_TIMED_OUT', `a streamed response is limited to ${STREAM_MS_MAX} ms`))
  })
  const close = (error?: ApiError) => {
    streams.delete(signal)
    timers.cancel(heartbeat)
    timers.cancel(deadline)
    demand.resolve()
    if (error !== undefined && isJson) enqueue(`${JSON.stringify(errorBody(error))}\n`)
    if (isOpen && error !== undefined && !isJson) controller.error(error)
    else if (isOpen) controller.close()
    isOpen = false
  }
  const fail = (error: unknown) => {
    close(toApiError(c, error))
  }
  signal.addEventListener('abort', fail, { once: true })
  const write = async (data: string | Uint8Array) => {
    signal.throwIfAborted()
    enqueue(data)
    if (isOpen && (controller.desiredSize ?? 0) <= 0) await demand.promise
    signal.throwIfAborted()
  }
  Promise.resolve(write)
    .then(produce)
    .then(() => {
      close()
    }, fail)
  return stream
}
