// Wraps the gRPC handlers that serve clients, so that their requests appear in the request metrics.

import { ErrorCode, WeirError } from '../../src/lib/base/error-code.ts'
import { Fifo } from '../../src/lib/base/fifo.ts'
import { RequestMetrics, type ApiMetrics } from '../../src/lib/observe/request-metrics.ts'
import type { Caller, Clock, Handler, MessageStream, Ports } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'

/** This exceeds the number of requests in progress at which the data service closes a produce stream. */
const PENDING_MAX = 65_536

export function measureRequests(
  { clock, metrics }: Pick<Ports, 'clock' | 'metrics'>,
  handlers: readonly Handler[]
): readonly Handler[] {
  const requests = new RequestMetrics(metrics, 'grpc')
  return handlers.map((handler): Handler => {
    const { path } = handler.method
    // `/weir.v1.Data/Produce` becomes `Data.Produce`.
    const api = path.slice(path.lastIndexOf('.') + 1).replace('/', '.')
    if (handler.kind === 'stream') {
      const respondsInOrder = path === methods.data.produceStream.path
      return {
        ...handler,
        run: (stream: MessageStream<never, never>, caller: Caller) => {
          handler.run(measuredStream(stream, requests.of(api), respondsInOrder ? clock : undefined), caller)
        }
      }
    }
    return {
      ...handler,
      run: (request: never, caller: Caller) => {
        const startedMs = clock.monotonicMs()
        const record = (code: number) => {
          requests.of(api).record(code, clock.monotonicMs() - startedMs)
        }
        const recordFailure = (error: unknown) => {
          record(error instanceof WeirError ? error.code : ErrorCode.UNKNOWN_SERVER_ERROR)
        }
        try {
          // The caller gets the handler's own promise, so that measuring does not delay the response.
          const running = handler.run(request, caller)
          running.then((response) => record(firstErrorCode(response)), recordFailure)
          return running
        } catch (error) {
          recordFailure(error)
          throw error
        }
      }
    }
  })
}

/**
 * Counts each message that the broker sends as one request. With a `clock`, the stream must send exactly one response
 * per request, in order, and the latencies are recorded too.
 */
function measuredStream<Out, In>(
  stream: MessageStream<Out, In>,
  counts: ApiMetrics,
  clock: Clock | undefined
): MessageStream<Out, In> {
  const arrivalsMs = new Fifo<number>(PENDING_MAX)
  return {
    send: (message, whenSent) => {
      const arrivedMs = arrivalsMs.shift()
      counts.record(firstErrorCode(message), arrivedMs === undefined ? undefined : clock!.monotonicMs() - arrivedMs)
      return stream.send(message, whenSent)
    },
    end: () => stream.end(),
    destroy: (reason) => stream.destroy(reason),
    pause: () => stream.pause(),
    resume: () => stream.resume(),
    handle: (handlers) => {
      if (clock === undefined) return stream.handle(handlers)
      stream.handle({
        ...handlers,
        message: (message) => {
          arrivalsMs.push(clock.monotonicMs())
          handlers.message(message)
        }
      })
    }
  }
}

interface WithStatus {
  readonly status?: { readonly code?: number } | null
}

/** Returns the code in the status of a response, or else the first error in its per-item results, or else 0. */
function firstErrorCode(response: unknown): number {
  const code = (response as WithStatus | undefined)?.status?.code ?? 0
  if (code !== 0) return code
  for (const field of Object.values(response ?? {})) {
    if (!Array.isArray(field)) continue
    for (const item of field as readonly (WithStatus | undefined)[]) {
      const itemCode = item?.status?.code ?? 0
      if (itemCode !== 0) return itemCode
    }
  }
  return 0
}
