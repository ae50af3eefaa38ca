// The interface of the read-only Kafka client with which a mirror reads its source cluster.
//
// Error codes in a response are left to the caller. Every other failure is a WeirError that names the broker and
// contains no secret:
//
//   NETWORK_EXCEPTION            unreachable, TLS failure, connection lost or closed, or malformed response
//   REQUEST_TIMED_OUT            no response in time
//   SASL_AUTHENTICATION_FAILED   the credentials or the mechanism were rejected
//   UNSUPPORTED_VERSION          the broker has no usable version of the API
//   INCONSISTENT_CLUSTER_ID      the address belongs to another cluster
//   BROKER_NOT_AVAILABLE         the source's metadata does not list the broker id

import type { Api } from '../kafka/api.ts'
import type { metadata } from '../kafka/messages/cluster-messages.ts'
import type { fetch } from '../kafka/messages/record-messages.ts'
import type { Received, Sent, Shape } from '../kafka/schema.ts'
import type { MirrorSecrets, MirrorSource } from '../metadata/mirror.ts'
import type { Method, Ports } from '../ports.ts'

export type SourcePorts = Pick<Ports, 'clock' | 'timers' | 'random' | 'tcp'>

/** A `MirrorImage` has these fields. */
export interface SourceConfig {
  /** The name of the mirror, which is part of the client id. */
  readonly name: string
  readonly source: MirrorSource
  readonly secrets: MirrorSecrets
  /** If set, every new connection must lead to this cluster. */
  readonly sourceClusterId?: string | undefined
}

export interface SendOptions {
  /** How long the broker may send nothing while the response is due. Default: 30 s. */
  readonly timeoutMs?: number | undefined
  /** The highest version that both sides support is used, within these limits. */
  readonly minVersion?: number | undefined
  readonly maxVersion?: number | undefined
}

export interface FetchResult {
  readonly response: Received<typeof fetch.response>
  /** The buffer of which all `records` are views. The caller owns it, and may modify and `free` it. */
  readonly frame: Uint8Array
}

/** Sends requests one at a time, and never reconnects. It re-authenticates and obeys the broker's throttle. */
export interface SourceConnection {
  readonly address: string
  /** Any failure other than UNSUPPORTED_VERSION closes the connection. */
  readonly isClosed: boolean
  /** How long the source's quota still delays the next request. */
  readonly throttledMs: number
  /** Returns the version that `send` would use, or -1 if there is none. */
  versionOf(api: Api, options?: SendOptions): number
  send<Req extends Shape, Res extends Shape>(
    api: Api<Req, Res>,
    request: Sent<Req>,
    options?: SendOptions
  ): Promise<Received<Res>>
  fetch(request: Sent<typeof fetch.request>, options?: SendOptions): Promise<FetchResult>
  /** Rejects the requests in progress. */
  close(): void
}

export type SourceTopic = Received<typeof metadata.response>['topics'][number] & { readonly name: string }

export interface SourceMetadata {
  readonly clusterId: string
  /** The host:port of each live broker, by id. */
  readonly brokers: ReadonlyMap<number, string>
  /** By name. Check each `errorCode`. `topicId` is empty if the source has no topic ids. Partitions are in order. */
  readonly topics: ReadonlyMap<string, SourceTopic>
}

export interface KafkaSource {
  /** Reads the current metadata of the given topics, or of all, from any broker. It never creates a topic. */
  metadata(topics?: readonly string[], options?: { readonly withOperations?: boolean }): Promise<SourceMetadata>
  /** Returns the shared connection to a broker, or to any broker, and opens it if needed. Do not close it. */
  broker(brokerId: number | 'any'): Promise<SourceConnection>
  /** Sends on a shared connection. If that connection breaks, retries once on a new one. */
  send<Req extends Shape, Res extends Shape>(
    brokerId: number | 'any',
    api: Api<Req, Res>,
    request: Sent<Req>,
    options?: SendOptions
  ): Promise<Received<Res>>
  /** Asks whether the source serves `call`. That takes Weir 0.5 or later, with a finalized upgrade. */
  isWeir(): Promise<boolean>
  /**
   * Calls a read-only gRPC method of a Weir source as the mirror's user. broker/wiring/tunneled-methods.ts lists the
   * methods. Rejects with the method's own error, or with UNSUPPORTED_VERSION if the source does not serve it. The source
   * may work on the call for `timeoutMs`, which is 10 s by default and at most 30 s.
   */
  call<Req, Res>(brokerId: number | 'any', method: Method<Req, Res>, request: Req, timeoutMs?: number): Promise<Res>
  /** Opens a dedicated connection, which the caller must close. */
  connect(address: string): Promise<SourceConnection>
  /** Closes all connections, including dedicated ones. Calls in progress and later calls reject. */
  close(): void
}
