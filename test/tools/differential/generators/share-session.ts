// The client side of one share session: it sends ShareFetch and ShareAcknowledge requests with the right epochs, and
// tracks the offsets that its member holds.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { shareAcknowledge, shareFetch } from '../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import type { Received, Sent } from '../../../../src/lib/kafka/schema.ts'
import { AcknowledgeTypeCode, ShareSessionEpoch } from '../../../../src/lib/kafka/share-protocol.ts'
import type { Connection } from '../conversation.ts'

export type FetchFields = Sent<typeof shareFetch.request>
export type AcknowledgeFields = Sent<typeof shareAcknowledge.request>
export type AcknowledgedTopics = AcknowledgeFields['topics']
export type AcknowledgementBatch = AcknowledgedTopics[number]['partitions'][number]['acknowledgementBatches'][number]

export interface SharePartitionId {
  readonly topicId: string
  readonly partitionIndex: number
}

export interface HeldRecord extends SharePartitionId {
  readonly offset: number
}

/** The wait of a fetch that is certain to get records. */
export const LONG_WAIT_MS = 15_000
export const FETCH_NOTHING = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 }

export function inPartition(
  { partitionIndex, topicId }: SharePartitionId,
  acknowledgementBatches: readonly AcknowledgementBatch[] = []
): AcknowledgedTopics {
  return [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }]
}

export function isSamePartition(a: SharePartitionId, b: SharePartitionId): boolean {
  return a.topicId === b.topicId && a.partitionIndex === b.partitionIndex
}

/** Kafka has advanced the session's epoch by the time that it fails with an internal error. */
function isRejected(errorCode: number): boolean {
  return errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.UNKNOWN_SERVER_ERROR
}

export class ScriptedShareSession {
  readonly connection: Connection
  /** The epoch of the next request. It is 0 while there is no session. */
  epoch = 0
  held: HeldRecord[] = []
  readonly #ids: { readonly groupId: string; readonly memberId: string }

  constructor(connection: Connection, groupId: string, memberId: string) {
    this.connection = connection
    this.#ids = { groupId, memberId }
  }

  fetchRequest(fields: Partial<FetchFields>): FetchFields {
    return {
      ...this.#ids,
      shareSessionEpoch: this.epoch,
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxRecords: 500,
      batchSize: 1,
      topics: [],
      forgottenTopicsData: [],
      ...fields
    }
  }

  async fetch(fields: Partial<FetchFields>, version?: number): Promise<void> {
    const request = this.fetchRequest(fields)
    this.onFetched(request, await this.connection.send(shareFetch, request, version))
  }

  onFetched(request: FetchFields, { errorCode, responses }: Received<typeof shareFetch.response>): void {
    if (isRejected(errorCode)) return
    for (const { partitions, topicId } of responses) {
      for (const { acknowledgeErrorCode, acquiredRecords, partitionIndex } of partitions) {
        if (acknowledgeErrorCode === 0) this.#onAcknowledged(request, { topicId, partitionIndex })
        for (const { firstOffset, lastOffset } of acquiredRecords) {
          for (let offset = firstOffset; offset <= lastOffset; offset++)
            this.held.push({ topicId, partitionIndex, offset })
        }
      }
    }
    this.#advance(request)
  }

  async acknowledge(fields: Partial<AcknowledgeFields>, version?: number): Promise<void> {
    const request = { ...this.#ids, shareSessionEpoch: this.epoch, topics: [], ...fields }
    const { errorCode, responses } = await this.connection.send(shareAcknowledge, request, version)
    if (isRejected(errorCode)) return
    for (const { partitions, topicId } of responses) {
      for (const { partitionIndex } of partitions.filter((one) => one.errorCode === 0)) {
        this.#onAcknowledged(request, { topicId, partitionIndex })
      }
    }
    this.#advance(request)
  }

  /** Closes the connection, and waits until the broker has noticed that. */
  async disconnect(): Promise<void> {
    await this.connection.close()
    await this.connection.poll(shareAcknowledge, { ...this.#ids, shareSessionEpoch: 1_000, topics: [] })
    this.epoch = 0
    this.held = []
  }

  #advance({ shareSessionEpoch }: AcknowledgeFields): void {
    this.epoch = shareSessionEpoch + 1
    if (shareSessionEpoch === ShareSessionEpoch.CLOSE) this.held = []
  }

  #onAcknowledged({ topics }: AcknowledgeFields, id: SharePartitionId): void {
    const batches = topics
      .flatMap(({ partitions, topicId }) => partitions.map((one) => ({ ...one, topicId })))
      .filter((one) => isSamePartition(one, id))
      .flatMap(({ acknowledgementBatches }) => acknowledgementBatches)
    const isEnded = (offset: number) =>
      batches.some(
        ({ acknowledgeTypes: types, firstOffset, lastOffset }) =>
          firstOffset <= offset &&
          offset <= lastOffset &&
          (types[offset - firstOffset] ?? types[0]) !== AcknowledgeTypeCode.RENEW
      )
    this.held = this.held.filter((one) => !isSamePartition(one, id) || !isEnded(one.offset))
  }
}
