// A member of a share group for tests. It reads one partition from one broker with ShareFetch and ShareAcknowledge, and
// lets the test override every field of a request.

import { randomUUID } from 'node:crypto'

import { errorName, type ErrorName } from '../../src/lib/base/error-code.ts'
import { shareAcknowledge, shareFetch } from '../../src/lib/kafka/messages/share-fetch-messages.ts'
import type { Received, Sent } from '../../src/lib/kafka/schema.ts'
import { AcknowledgeTypeCode, ShareAcquireMode } from '../../src/lib/kafka/share-protocol.ts'
import { recordsIn } from '../../src/lib/records/record.ts'
import type { KafkaClient } from './kafka-client.ts'

export type FetchFields = Partial<Sent<typeof shareFetch.request>>
export type AcknowledgeFields = Partial<Sent<typeof shareAcknowledge.request>>
type PartitionResponse = Received<typeof shareFetch.response>['responses'][number]['partitions'][number]

export interface AcknowledgementBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

export interface Delivery {
  readonly offset: number
  readonly count: number
  /** Undefined if the response has no record at this offset. */
  readonly value: string | undefined
}

export interface Fetched {
  /** The error of the request, or else of the partition. */
  readonly error: ErrorName
  readonly acknowledgeError: ErrorName
  readonly deliveries: readonly Delivery[]
  readonly partition: PartitionResponse | undefined
  readonly response: Received<typeof shareFetch.response>
}

const TAKE_MS = 60_000

const batchOf =
  (type: number) =>
  (firstOffset: number, lastOffset = firstOffset): AcknowledgementBatch => ({
    firstOffset,
    lastOffset,
    acknowledgeTypes: [type]
  })
export const accept = batchOf(AcknowledgeTypeCode.ACCEPT)
export const release = batchOf(AcknowledgeTypeCode.RELEASE)
export const reject = batchOf(AcknowledgeTypeCode.REJECT)
export const renew = batchOf(AcknowledgeTypeCode.RENEW)

/** Formats deliveries as `offset#count`, separated by spaces. */
export function summaryOf(deliveries: readonly Delivery[]): string {
  return deliveries.map(({ count, offset }) => `${offset}#${count}`).join(' ')
}

export class ShareMember {
  readonly client: KafkaClient
  readonly groupId: string
  readonly memberId: string
  readonly topicId: string
  /** The session epoch of the next request. */
  epoch = 0

  constructor(client: KafkaClient, groupId: string, topicId: string, memberId: string = randomUUID()) {
    this.client = client
    this.groupId = groupId
    this.topicId = topicId
    this.memberId = memberId
  }

  /** Fetches partition 0. By default, the request does not wait and its record limit is strict. */
  async fetch(fields: FetchFields = {}, batches: readonly AcknowledgementBatch[] = [], version = 2): Promise<Fetched> {
    const request = {
      ...this.#request(batches),
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 1 << 20,
      maxRecords: 100,
      batchSize: 100,
      ...(version >= 2 && { shareAcquireMode: ShareAcquireMode.RECORD_LIMIT }),
      forgottenTopicsData: [],
      ...fields
    }
    const response = await this.client.send(shareFetch, version, request)
    if (response.errorCode === 0) this.epoch = request.shareSessionEpoch + 1
    const partition = response.responses[0]?.partitions[0]
    return {
      error: errorName(response.errorCode || (partition?.errorCode ?? 0)),
      acknowledgeError: errorName(partition?.acknowledgeErrorCode ?? 0),
      deliveries: partition === undefined ? [] : deliveriesOf(partition),
      partition,
      response
    }
  }

  /** Fetches until `count` offsets have been acquired. Partition errors are retried. */
  async take(count: number, fields: FetchFields = {}): Promise<Delivery[]> {
    const taken: Delivery[] = []
    for (const endMs = performance.now() + TAKE_MS; taken.length < count;) {
      const { deliveries, error, response } = await this.fetch({
        maxWaitMs: 500,
        maxRecords: count - taken.length,
        ...fields
      })
      taken.push(...deliveries)
      if (response.errorCode !== 0 || (taken.length < count && performance.now() > endMs)) {
        throw new Error(`expected ${count} offsets, got "${summaryOf(taken)}" and ${error}`)
      }
    }
    return taken
  }

  /** Returns the error of the request, or else of the partition. */
  async acknowledge(batches: readonly AcknowledgementBatch[], fields: AcknowledgeFields = {}): Promise<ErrorName> {
    const request = { ...this.#request(batches), ...fields }
    const { errorCode, responses } = await this.client.send(shareAcknowledge, 2, request)
    if (errorCode === 0) this.epoch = request.shareSessionEpoch + 1
    return errorName(errorCode || responses[0]!.partitions[0]!.errorCode)
  }

  #request(acknowledgementBatches: readonly AcknowledgementBatch[]) {
    const { epoch: shareSessionEpoch, groupId, memberId, topicId } = this
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
    return { groupId, memberId, shareSessionEpoch, topics }
  }
}

export function deliveriesOf({ acquiredRecords, records }: PartitionResponse): Delivery[] {
  const values = new Map(
    Array.from(recordsIn(records), ({ offset, value }) => [offset, Buffer.from(value ?? []).toString()])
  )
  return acquiredRecords.flatMap(({ deliveryCount: count, firstOffset, lastOffset }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => {
      const offset = firstOffset + index
      return { offset, count, value: values.get(offset) }
    })
  )
}
