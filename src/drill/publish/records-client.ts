// The gRPC client with which the `publish` drill calls the Records service through a load balancer.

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

export interface StreamEvents {
  onOpen(entryBroker: number): void
  /** In a group, the response is acknowledged when this returns. */
  onRecords(records: readonly PlacedRecord[], next: ResumeOffset): void
}

export interface RecordsClient {
  /** The load balancer to which the client connects. */
  readonly proxy: 'nginx' | 'haproxy'
  publish(topic: string, records: readonly KeyedRecord[], token: Uint8Array): Promise<PublishSuccess | CallStatus>
  /** Resolves when the stream ends. */
  subscribe(
    open: { readonly topics: readonly string[]; readonly group: string; readonly offsets: readonly ResumeOffset[] },
    events: StreamEvents
  ): Promise<CallStatus>
}

/** True for the statuses that a broken connection can cause, after which the manual says to try again. */
export function isTransient({ proxy }: RecordsClient, { status }: CallStatus): boolean {
  // HAProxy cancels a response that has started when it loses the broker.
  if (status === 'CANCELLED') return proxy === 'haproxy'
  return status === 'UNAVAILABLE' || status === 'INTERNAL' || status === 'UNKNOWN'
}
