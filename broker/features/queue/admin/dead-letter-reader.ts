// Reads one queue's unindexed letters from its dead-letter topic, which other queues and producers may write to as well.

import { errFrom, ok, WeirError, type Result } from '../../../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { topicByAnyId } from '../../../../src/lib/metadata/rollback.ts'
import { walkReadableIn } from '../../../../src/lib/records/record.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller, BrokerCalls } from '../../../cluster/broker-calls.ts'
import { offsetLister } from '../../../cluster/offset-lister.ts'
import { contentBytes, fromLetter, type LetterHeaders } from '../dead/letter-format.ts'
import { LINK_ITEMS_MAX } from './share-links.ts'

const READ_BYTES = 512 * 1024
const FORM_BATCHES = 1
const LOG_START = -2

export interface DeadLetterTopic {
  readonly name: string
  readonly id: string
  readonly partitionCount: number
}

interface DeadLetterRange extends Pick<DeadLetterTopic, 'name' | 'id'> {
  readonly groupId: string
  readonly partition: number
  readonly offset: number
  readonly endOffset: number
}

export interface DeadLetter {
  readonly offset: number
  /** Undefined if a header is missing or malformed. */
  readonly source: DeadLetterSource | undefined
  readonly hasCopy: boolean
}

interface DeadLetterPage {
  /** All of the queue's letters before `nextOffset`. */
  readonly letters: readonly DeadLetter[]
  readonly nextOffset: number
  /** The number of leading offsets of the range that have been deleted. */
  readonly expiredOffsets: number
}

interface DeadLetterSource {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
}

/** Reads the beginning of the range. */
export async function readDeadLetters(
  { brokerCalls, image }: { readonly brokerCalls: BrokerCalls; readonly image: () => MetadataImage },
  range: DeadLetterRange,
  caller: BrokerCaller
): Promise<Result<DeadLetterPage>> {
  const { endOffset, groupId, id: topicId, name: topic, offset, partition } = range
  const [start] = await offsetLister(brokerCalls, caller)([{ topic, partition }], LOG_START)
  if (typeof start !== 'number') return errFrom(start!)
  if (start > offset) return ok({ letters: [], nextOffset: start, expiredOffsets: start - offset })
  const leader = image().topics.get(topicId)?.partitions[partition]?.leader ?? -1
  const request = {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: READ_BYTES,
    form: FORM_BATCHES,
    partitions: [{ topic, topicId, partition, offset, maxBytes: READ_BYTES }]
  } as const
  try {
    const { batches, nextOffset, status } = (await brokerCalls.call(leader, methods.data.fetch, request, caller))
      .partitions[0]!
    const error = faultOf(status)
    if (error !== undefined) return errFrom(error)
    const letters: DeadLetter[] = []
    for (const record of walkReadableIn(batches)) {
      if (record.offset < offset) continue
      if (record.offset >= endOffset) break
      if (letters.length === LINK_ITEMS_MAX) return ok({ letters, nextOffset: record.offset, expiredOffsets: 0 })
      const { content, headers } = fromLetter(record)
      if (headers.group !== groupId || headers.content !== undefined) continue
      letters.push({ offset: record.offset, source: sourceOf(image(), headers), hasCopy: contentBytes(content) > 0 })
    }
    return ok({ letters, nextOffset: Math.min(nextOffset, endOffset), expiredOffsets: 0 })
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return errFrom(error.fault())
  }
}

/** An unindexed letter is older than every restore point, so its offset means the same record after a rollback. */
function sourceOf(
  image: MetadataImage,
  { offset = '', partition = '', 'topic.id': topicId = '' }: LetterHeaders
): DeadLetterSource | undefined {
  const isValid = /^[0-9a-f]{32}$/.test(topicId) && /^\d{1,9}$/.test(partition) && /^\d+$/.test(offset)
  if (!isValid || !Number.isSafeInteger(Number(offset))) return undefined
  return { topicId: topicByAnyId(image, topicId)?.id ?? topicId, partition: Number(partition), offset: Number(offset) }
}
