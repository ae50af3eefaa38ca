// Implements the standard gRPC health service. The grpc-health-check library is not used for this, because it would
// load a second copy of protobufjs and parse its .proto file at every startup.

import { status, type handleUnaryCall, type Server, type ServerWritableStream } from '@grpc/grpc-js'
import protobuf from 'protobufjs'

import { asBuffer } from './call-stream.ts'
import { codecOf } from './codec.ts'

export const HEALTH_SERVICE = 'grpc.health.v1.Health'
/** A service name that reports SERVING as long as the process responds. All other names report readiness. */
const LIVENESS = 'liveness'
const SERVING = 1
const NOT_SERVING = 2
const SERVICE_UNKNOWN = 3

interface HealthRequest {
  readonly service: string
}
type HealthWatcher = ServerWritableStream<HealthRequest, object>

const messages = new protobuf.Root()
  .add(new protobuf.Type('Request').add(new protobuf.Field('service', 1, 'string')))
  .add(new protobuf.Type('Response').add(new protobuf.Field('status', 1, 'int32')))
  .add(new protobuf.Type('List').add(new protobuf.MapField('statuses', 1, 'string', 'Response')))

export function isHealthMethod(path: string | undefined): boolean {
  return ['Check', 'List', 'Watch'].some((name) => path === `/${HEALTH_SERVICE}/${name}`)
}

/**
 * Registers the health service for `services` and for the server as a whole (the empty name). Returns a function that
 * sets their status, which is initially SERVING.
 */
export function addHealth(server: Pick<Server, 'register'>, services: readonly string[]): (serving: boolean) => void {
  const known = ['', LIVENESS, ...services]
  const watchers = new Set<HealthWatcher>()
  let current = { status: SERVING }
  const statusOf = (service: string) => (service === LIVENESS ? { status: SERVING } : current)
  const check: handleUnaryCall<HealthRequest, object> = ({ request }, respond) => {
    if (known.includes(request.service)) respond(null, statusOf(request.service))
    else respond({ code: status.NOT_FOUND, details: `unknown service: expected one of ${services.join(', ')}` })
  }
  const list: handleUnaryCall<HealthRequest, object> = (_call, respond) => {
    respond(null, { statuses: Object.fromEntries(known.map((service) => [service, statusOf(service)])) })
  }
  const watch = (call: HealthWatcher) => {
    if (known.includes(call.request.service)) watchers.add(call)
    call.on('cancelled', () => {
      watchers.delete(call)
    })
    call.write(watchers.has(call) ? statusOf(call.request.service) : { status: SERVICE_UNKNOWN })
  }
  const decode = codecOf(messages.lookupType('Request')).decode as (bytes: Buffer) => HealthRequest
  server.register(`/${HEALTH_SERVICE}/Check`, check, encoderOf('Response'), decode, 'unary')
  server.register(`/${HEALTH_SERVICE}/List`, list, encoderOf('List'), decode, 'unary')
  server.register(`/${HEALTH_SERVICE}/Watch`, watch, encoderOf('Response'), decode, 'serverStream')
  return (serving) => {
    current = { status: serving ? SERVING : NOT_SERVING }
    for (const watcher of watchers) if (watcher.request.service !== LIVENESS) watcher.write(current)
  }
}

function encoderOf(name: string): (message: object) => Buffer {
  const { encode } = codecOf(messages.lookupType(name))
  return (message) => asBuffer(encode(message))
}
