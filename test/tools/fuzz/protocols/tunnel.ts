// Describes the requests of the Kafka listener's tunnel: one for each gRPC method that it serves, with the fields of that
// method's request, and one with arbitrary bytes for any method.

import { TUNNELED_METHODS } from '../../../../broker/wiring/tunneled-methods.ts'
import { tunnel } from '../../../../src/lib/kafka/messages/tunnel-messages.ts'
import type { FuzzField, FuzzStruct } from '../message.ts'
import type { FuzzReply } from '../protocol.ts'
import { kafkaFields } from './kafka-encoding.ts'
import { encodeProtobuf, rpcsOf, type Rpc } from './protobuf.ts'

export interface TunnelCall {
  readonly name: string
  readonly fields: readonly FuzzField[]
  /** Returns the Kafka request. */
  wrap(request: FuzzStruct): FuzzStruct
  /** Takes a Kafka response without an error. */
  reply(response: object): FuzzReply
}

const SERVED = rpcsOf('broker').filter(({ path }) => TUNNELED_METHODS.some((method) => method.path === path))

export const TUNNEL_CALLS: readonly TunnelCall[] = [
  {
    name: tunnel.name,
    fields: envelopeOf([...SERVED.map(({ path }) => path), '/weir.v1.Admin/ListTopics']),
    wrap: (request) => request,
    reply: () => ({ outcome: 'accepted' })
  },
  ...SERVED.map(callOf)
]

function envelopeOf(paths: readonly string[]): FuzzField[] {
  return kafkaFields(tunnel.request, 0).map((field) => (field.name === 'method' ? { ...field, samples: paths } : field))
}

/** The fields of the gRPC request stay at the top level, so that they get the same valid values as on the gRPC listener. */
function callOf(rpc: Rpc): TunnelCall {
  return {
    name: rpc.name,
    fields: [...envelopeOf([rpc.path]).filter(({ name }) => name !== 'message'), ...rpc.fields],
    wrap: (request) => ({ ...request, message: Buffer.from(encodeProtobuf(rpc.fields, request)) }),
    reply: (response) => rpc.reply(Buffer.from((response as { readonly message: Uint8Array }).message))
  }
}
