// Serves the read-only gRPC calls that a mirror sends through the Kafka listener. Each call runs the handler of the gRPC
// listener with the principal of the Kafka connection, so that handler authorizes it.

import { runSliced, withTimeout } from '../../../src/lib/base/async.ts'
import { weirError, WeirError } from '../../../src/lib/base/error-code.ts'
import { printable } from '../../../src/lib/base/printable.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import {
  tunnel,
  TUNNEL_REQUEST_BYTES_MAX,
  TUNNEL_RESPONSE_BYTES_MAX
} from '../../../src/lib/kafka/messages/tunnel-messages.ts'
import type { Received } from '../../../src/lib/kafka/schema.ts'
import type { Caller, Handler, Method, Timers } from '../../../src/lib/ports.ts'
import { adminTimeoutMs } from './admin-requests.ts'
import { handler, type ApiHandler, type RequestContext } from './dispatch.ts'

const TIMEOUT_MS_MAX = 30_000
const QUOTED_LENGTH_MAX = 100
const NO_BYTES = new Uint8Array(0)

/** `clientHandlers` returns the gRPC handlers that the tunnel serves, without their authentication. */
export function tunnelHandler(clientHandlers: () => readonly Handler[]): ApiHandler {
  return handler(tunnel, async (request, call) => {
    try {
      return {
        errorCode: 0,
        errorMessage: null,
        errorHint: null,
        message: await serve(clientHandlers(), request, call)
      }
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      const { code, hint = null, message } = error.fault()
      return { errorCode: code, errorMessage: message, errorHint: hint, message: NO_BYTES }
    }
  })
}

async function serve(
  handlers: readonly Handler[],
  { message, method: path, timeoutMs: requestedMs }: Received<typeof tunnel.request>,
  { client: { dialled, memory, peer, principal, signal }, timers }: RequestContext
): Promise<Uint8Array> {
  const target = handlers.find(({ method }) => method.path === path)
  if (target?.kind !== 'unary') {
    const quoted = printable(path.slice(0, QUOTED_LENGTH_MAX))
    throw weirError('UNSUPPORTED_VERSION', `the Kafka listener does not serve the method "${quoted}"`)
  }
  checkSize(path, 'request', message, TUNNEL_REQUEST_BYTES_MAX)
  const method = target.method as Method<never, unknown>
  const request = await decodeRequest(timers, method, message)
  const timeoutMs = Math.min(adminTimeoutMs(requestedMs), TIMEOUT_MS_MAX)
  // The caller is never a node, and cannot claim to forward the call for another principal.
  const caller: Caller = { principal, node: '', peer, dialled, timeoutMs, signal, memory }
  const late = () => weirError('REQUEST_TIMED_OUT', `${path} timed out after ${timeoutMs} ms`, 'retry')
  const response = await withTimeout(timers, target.run(request, caller), timeoutMs, late)
  const steps = method.inSteps?.encodeResponse(response, false)
  const encoded = steps === undefined ? method.encodeResponse(response) : await runSliced(timers, steps)
  checkSize(path, 'response', encoded, TUNNEL_RESPONSE_BYTES_MAX)
  return encoded
}

async function decodeRequest<Req>(timers: Timers, method: Method<Req, unknown>, bytes: Uint8Array): Promise<Req> {
  try {
    const steps = method.inSteps?.decodeRequest(bytes)
    return steps === undefined ? method.decodeRequest(bytes) : await runSliced(timers, steps)
  } catch (error) {
    throw isError(error, RangeError) ? weirError('INVALID_REQUEST', `${method.path}: ${error.message}`) : error
  }
}

function checkSize(path: string, what: string, { length }: Uint8Array, bytesMax: number): void {
  if (length <= bytesMax) return
  throw weirError('MESSAGE_TOO_LARGE', `the ${what} of ${path} has ${length} bytes, but the limit is ${bytesMax}`)
}
