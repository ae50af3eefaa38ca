// Defines handlers that process the items of a large request across several event loop iterations.

import { pacer, type MapPaced } from '../../../src/lib/base/pacer.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import type { Received, Sent, Shape } from '../../../src/lib/kafka/schema.ts'
import { handler, type RequestContext, type ApiHandler } from './dispatch.ts'

export { pacer, type MapPaced }

export function pacedHandler<Req extends Shape, Res extends Shape>(
  api: Api<Req, Res>,
  run: (request: Received<Req>, call: RequestContext, mapPaced: MapPaced) => Promise<Sent<Res>>
): ApiHandler {
  return handler(api, (request, call) => run(request, call, pacer(call.timers)))
}
