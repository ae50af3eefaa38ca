// Creates a `Method` for each RPC in src/proto.

import type protobuf from 'protobufjs'
import type { MethodDefinition } from '@grpc/proto-loader'

import { assert } from '../base/assert.ts'
import { lazy } from '../base/lazy.ts'
import { getOrCreate } from '../base/maps.ts'
import type { Method, Steps } from '../ports.ts'
import { codecOf, type Codec } from './codec.ts'
import { bulkCodecOf, partsEncoder } from './message-parts.ts'
import type { AdminDefinition } from './generated/weir/v1/Admin.ts'
import type { BackupsDefinition } from './generated/weir/v1/Backups.ts'
import type { BrokerLinkDefinition } from './generated/weir/v1/BrokerLink.ts'
import type { DataDefinition } from './generated/weir/v1/Data.ts'
import type { GroupsDefinition } from './generated/weir/v1/Groups.ts'
import type { MirrorsDefinition } from './generated/weir/v1/Mirrors.ts'
import type { NodeDefinition } from './generated/weir/v1/Node.ts'
import type { QueuesDefinition } from './generated/weir/v1/Queues.ts'
import type { RaftDefinition } from './generated/weir/v1/Raft.ts'
import type { RecordsDefinition } from './generated/weir/v1/Records.ts'
import type { ReplicaDefinition } from './generated/weir/v1/Replica.ts'
import type { SchemasDefinition } from './generated/weir/v1/Schemas.ts'
import type { TransactionsDefinition } from './generated/weir/v1/Transactions.ts'
import { messageType, PACKAGE } from './message-types.ts'
import type { Message } from './message.ts'
import type { FetchStreamResponse } from './messages.ts'
import { DEFINITIONS } from './proto-definitions.ts'
import type { Indexed } from './record-index.ts'
import { replicaResponseEncoder } from './replica-response-parts.ts'
import { runSteps } from './steps.ts'
import { NO_LIMITS, REQUEST_LIMITS } from './stepwise-decoder.ts'

/**
 * The location of the record data in each message type that contains records. For example, the data of a ProduceRequest
 * is in `partitions[i].batch`.
 */
const BULK: Readonly<Record<string, readonly [items: string, data: string]>> = {
  ProduceRequest: ['partitions', 'batch'],
  AppendPublishedRequest: ['partitions', 'batch'],
  FetchResponse: ['partitions', 'batches'],
  FetchStreamResponse: ['partitions', 'batches'],
  ReplicaResponse: ['partitions', 'batches']
}

/**
 * The requests in which clients may send any int64 as an offset or timestamp. A value outside ±(2^53−1) is clamped to
 * that range, and is then treated like any other value that is outside the log's range of offsets or timestamps. In all
 * other messages, such a value is an error.
 */
const CLAMPED: ReadonlySet<string> = new Set([
  'ProduceRequest',
  'PublishRequest',
  'SubscribeRequest',
  'FetchRequest',
  'FetchStreamRequest',
  'ListOffsetsRequest',
  'TrimPartitionRequest'
])

/** The services whose requests a node may forward to a coordinator or to the active controller. */
const FORWARDED: ReadonlySet<string> = new Set(['Admin', 'Backups', 'Groups', 'Mirrors', 'Schemas', 'Transactions'])

const codecs = new Map<string, () => Codec>()

function lazyCodec(name: string, isForwarded: boolean): () => Codec {
  return getOrCreate(codecs, name, () =>
    lazy(() => {
      const type = messageType(name)
      const bulk = BULK[name]
      const simple = codecOf(type, { clamps: CLAMPED.has(name), isForwarded })
      return bulk === undefined ? simple : bulkCodecOf(simple, type, ...bulk)
    })
  )
}

function rpcsOf(service: string): protobuf.IService['methods'] {
  return (DEFINITIONS[service] as protobuf.IService).methods
}

/** Maps each camelCase method name to a `Method` with the request and response types of the generated definition. */
type MethodsOf<Definition> = {
  readonly [Name in keyof Definition as string extends Name
    ? never
    : Uncapitalize<Name & string>]: Definition[Name] extends MethodDefinition<
    infer _In,
    infer _Out,
    infer Request,
    infer Response
  >
    ? Method<Message<Request>, Message<Response>>
    : never
}

function methodsOf<Definition>(service: string): MethodsOf<Definition> {
  return Object.freeze(
    Object.fromEntries(
      Object.entries(rpcsOf(service)).map(([name, rpc]) => [
        name[0]!.toLowerCase() + name.slice(1),
        methodOf(service, name, rpc)
      ])
    )
  ) as MethodsOf<Definition>
}

function methodOf(service: string, name: string, rpc: protobuf.IMethod): Method<unknown, unknown> {
  const isForwarded = FORWARDED.has(service)
  const request = lazyCodec(rpc.requestType, isForwarded)
  const response = lazyCodec(rpc.responseType, isForwarded)
  const path = `/${PACKAGE}.${service}/${name}`
  const streams = rpc.requestStream === true
  assert(streams === (rpc.responseStream === true), `${path} must be unary or bidirectional`)
  return Object.freeze({
    path,
    kind: streams ? 'stream' : 'unary',
    encodeRequest: (message: unknown) => request().encode(message),
    decodeRequest: (bytes: Uint8Array) => {
      const steps = request().decodeInSteps(bytes, REQUEST_LIMITS)
      return steps === undefined ? request().decode(bytes) : runSteps(steps)
    },
    encodeResponse: (message: unknown) => response().encode(message),
    decodeResponse: (bytes: Uint8Array) => response().decode(bytes),
    inSteps: {
      decodeRequest: (bytes: Uint8Array) => request().decodeInSteps(bytes, REQUEST_LIMITS),
      encodeResponse: (message: unknown, hasLargeItems: boolean) => response().encodeInSteps(message, hasLargeItems),
      decodeResponse: (bytes: Uint8Array, isUntrusted = false) =>
        response().decodeInSteps(bytes, isUntrusted ? REQUEST_LIMITS : NO_LIMITS)
    }
  })
}

export const methods = Object.freeze({
  data: methodsOf<DataDefinition>('Data'),
  records: methodsOf<RecordsDefinition>('Records'),
  groups: methodsOf<GroupsDefinition>('Groups'),
  queues: methodsOf<QueuesDefinition>('Queues'),
  admin: methodsOf<AdminDefinition>('Admin'),
  mirrors: methodsOf<MirrorsDefinition>('Mirrors'),
  backups: methodsOf<BackupsDefinition>('Backups'),
  schemas: methodsOf<SchemasDefinition>('Schemas'),
  node: methodsOf<NodeDefinition>('Node'),
  transactions: methodsOf<TransactionsDefinition>('Transactions'),
  brokerLink: methodsOf<BrokerLinkDefinition>('BrokerLink'),
  replica: methodsOf<ReplicaDefinition>('Replica'),
  raft: methodsOf<RaftDefinition>('Raft')
})

/** Returns the variant of `method` for a handler that receives each list of records as a `RecordIndex`. */
export function withIndexedRecords<Req, Res>(method: Method<Req, Res>): Method<Indexed<Req>, Res> {
  const [service, name] = method.path.slice(`/${PACKAGE}.`.length).split('/')
  const { decodeIndexed } = codecs.get(rpcsOf(service!)[name!]!.requestType)!()
  const decodeRequest = (bytes: Uint8Array) => decodeIndexed(bytes, REQUEST_LIMITS) as Steps<Indexed<Req>>
  return {
    ...method,
    encodeRequest: () => {
      throw new TypeError(`${method.path}: a request with indexed records cannot be sent`)
    },
    decodeRequest: (bytes) => runSteps(decodeRequest(bytes)),
    inSteps: { ...method.inSteps!, decodeRequest }
  }
}

function partsOf(name: string): ReturnType<typeof partsEncoder> {
  const encoder = lazy(() => partsEncoder(messageType(name), ...BULK[name]!))
  return (message) => encoder()(message)
}

/** These encoders return a response as a list of buffers, without copying its record data. */
export const replicaResponseParts = replicaResponseEncoder(partsOf('ReplicaResponse'))
export const fetchResponseParts: (response: FetchStreamResponse) => readonly Uint8Array[] =
  partsOf('FetchStreamResponse')
