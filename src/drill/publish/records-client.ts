// The gRPC client with which the `publish` drill calls the Records service through a load balancer.

/** The latency of the distant client's link. It is below the publishers' call interval, so that they keep their rate. */
export const ROUND_TRIP_MS = 40
/** The pause between the end of a stream and the next attempt. */
export const REOPEN_DELAY_MS = 100

export interface KeyedRecord {
  readonly key: string
  readonly value: string
}

export interface PlacedRecord extends KeyedRecord {
  readonly partition: number
  readonly offset: number
}

export interface CallStatus {
  /** The name of the gRPC status, such as `UNAVAILABLE`. */
  readonly status: string
  readonly details: string
}

export interface PublishSuccess {
  readonly positions: readonly Pick<PlacedRecord, 'partition' | 'offset'>[]
  readonly producerToken: Uint8Array
  /** True if the retry policy needed more than one attempt. */
  readonly isRetried: boolean
}

export interface ResumeOffset {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly offset: number
}

/** The fields of `SubscribeOpen` that the drill uses. */
export interface StreamOpen {
  readonly topics: readonly string[]
  readonly group: string
  readonly offsets?: readonly ResumeOffset[]
  readonly paced?: true
  readonly assignments?: true
  readonly heartbeats?: true
  readonly clientId?: string
  readonly previousMemberId?: string | undefined
}

/** A `SubscribeRequest` after the first. */
export interface StreamPosition {
  readonly ack: number
  readonly ackOffset?: number
  readonly discard?: number
}

export interface StreamResponse {
  readonly number: number
  readonly records: readonly PlacedRecord[]
  /** Absent in heartbeats and assignments. */
  readonly next?: ResumeOffset
  readonly assignment?: {
    readonly memberId: string
    readonly change: 'assigned' | 'revoked' | 'lost'
    readonly partitionCount: number
  }
}

export interface StreamEvents {
  onOpen(entryBroker: number): void
  onResponse(response: StreamResponse): void
}

/** The methods do nothing after the stream has ended. */
export interface SubscribeStream {
  readonly ended: Promise<CallStatus>
  send(position: StreamPosition): void
  closeRequests(): void
  cancel(): void
}

export interface RecordsClient {
  /** The load balancer to which the client connects. */
  readonly proxy: 'nginx' | 'haproxy'
  publish(topic: string, records: readonly KeyedRecord[], token: Uint8Array): Promise<PublishSuccess | CallStatus>
  subscribe(open: StreamOpen, events: StreamEvents): SubscribeStream
}

export interface DrillClients {
  /** Connects to nginx. */
  readonly client: RecordsClient
  /** Connects over a delayed link to HAProxy, or to nginx if HAProxy is not installed. */
  readonly distantClient: RecordsClient
}

/** True for the statuses that a broken connection can cause, after which the manual says to try again. */
export function isTransient({ proxy }: RecordsClient, { status }: CallStatus): boolean {
  // HAProxy cancels a response that has started when it loses the broker.
  if (status === 'CANCELLED') return proxy === 'haproxy'
  return status === 'UNAVAILABLE' || status === 'INTERNAL' || status === 'UNKNOWN'
}
