// Streams a download. Validate the request before starting one, because the status is sent first.

import { deferred } from '../../../lib/base/async.ts'
import { ApiError } from '../../http/server/api-error.ts'
import type { ConsoleContext } from './context.ts'
import { toApiError } from './errors.ts'

export const STREAM_MS_MAX = 3_600_000
const BUFFERED_BYTES = 256 * 1024

/**
 * Resolves when the client is ready for more, so a producer that awaits each call needs no other flow control. Rejects
 * once `c.var.signal` is aborted.
 */
export type Write<T> = (value: T) => Promise<void>
type Producer = (write: Write<string | Uint8Array>) => Promise<void>

/**
 * Responds with a file to save. If `produce` fails or writes nothing for a minute, the connection is closed, so that the
 * browser does not take a partial file for a complete one.
 */
export function streamDownload(c: ConsoleContext, fileName: string, produce: Producer): Response {
  return c.body(openStream(c, produce), 200, {
    'content-type': 'application/octet-stream',
    'content-disposition': `attachment; filename="${fileName.replaceAll(/[^\w.-]/g, '_')}"`
  })
}

function openStream(c: ConsoleContext, produce: Producer): ReadableStream<Uint8Array> {
  const { timers } = c.env
  const { abort, signal } = c.var
  signal.throwIfAborted()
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
  const deadline = timers.after(STREAM_MS_MAX, () => {
    abort(new ApiError(504, 'REQUEST_TIMED_OUT', `a download is limited to ${STREAM_MS_MAX} ms`))
  })
  const close = (error?: ApiError) => {
    timers.cancel(deadline)
    demand.resolve()
    if (isOpen && error !== undefined) controller.error(error)
    else if (isOpen) controller.close()
    isOpen = false
  }
  const fail = (error: unknown) => {
    close(toApiError(c, error))
  }
  signal.addEventListener('abort', fail, { once: true })
  const write = async (data: string | Uint8Array) => {
    signal.throwIfAborted()
    if (isOpen) controller.enqueue(typeof data === 'string' ? Buffer.from(data) : data)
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
