// Compares one page of a mirrored partition with its source.

import { sleep } from '../../../src/base/async.ts'
import { ErrorCode, isRetriable, WeirError, weirError } from '../../../src/base/error-code.ts'
import { clusterLayers, mayBeCompacted, topicLayers } from '../../../src/config/resolver.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import { NO_CONFIGS, topicByName, type MetadataImage } from '../../../src/metadata/image.ts'
import { firstLocalEpoch } from '../../../src/metadata/mirror.ts'
import type { Timers } from '../../../src/ports.ts'
import * as batch from '../../../src/records/batch.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import { compareBatches } from './compare-batches.ts'
import { copyReader, sourceReader, type PageReader } from './page-reads.ts'
import type { VerifiedPage, VerifyRequest } from './verify-page.ts'

export interface VerifyDependencies {
  readonly timers: Timers
  readonly brokerCalls: Pick<BrokerCalls, 'call'>
  image(): MetadataImage
}

export interface ComparedPartition {
  readonly source: PageReader
  readonly copy: PageReader
  readonly isCompacted: boolean
  /** The first leader epoch after the promotion, or Infinity. */
  readonly localEpoch: number
}

const RETRY_DELAYS_MS = [50, 200, 500, 1_000]
const NOTHING = { records: 0, bytes: 0, compacted: 0, difference: undefined }

/** Rejects with a WeirError if either side cannot be read. */
export async function verifyPartition(
  deps: VerifyDependencies,
  source: KafkaSource,
  request: VerifyRequest
): Promise<VerifiedPage> {
  for (const delayMs of RETRY_DELAYS_MS) {
    try {
      return await attempt(deps, source, request)
    } catch (error) {
      if (!(error instanceof WeirError) || error.code === ErrorCode.REQUEST_TIMED_OUT) throw error
      // Retention can move a start offset between the requests of an attempt.
      if (!isRetriable(error.code) && error.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throw error
      await sleep(deps.timers, delayMs)
    }
  }
  return attempt(deps, source, request)
}

async function attempt(deps: VerifyDependencies, cluster: KafkaSource, request: VerifyRequest): Promise<VerifiedPage> {
  const [image, { endOffset, offset, partition }] = [deps.image(), request]
  const topic = topicByName(image, request.topic)
  if (topic?.mirror === undefined || topic.partitions[partition] === undefined) {
    throw weirError('INVALID_REQUEST', `${request.topic.slice(0, 249)}-${partition} is not a mirrored partition`)
  }
  if (![offset, endOffset].every(Number.isSafeInteger) || offset < 0 || endOffset < -1) {
    throw weirError('INVALID_REQUEST', `invalid range of offsets from ${offset} to ${endOffset}`)
  }
  const source = await sourceReader(cluster, topic, partition)
  if (source === undefined) return differs(offset, 'the topic has been deleted or re-created at the source')
  const layers = topicLayers(topic.name, image.configs.topics.get(topic.id) ?? NO_CONFIGS, clusterLayers(image))
  const copy = copyReader(deps.brokerCalls, topic, partition)
  const localEpoch = firstLocalEpoch(topic, partition)
  return comparePage(deps.timers, { source, copy, isCompacted: mayBeCompacted(layers), localEpoch }, request)
}

export async function comparePage(
  timers: Timers,
  { copy, isCompacted, localEpoch, source }: ComparedPartition,
  request: Pick<VerifyRequest, 'offset' | 'endOffset'>
): Promise<VerifiedPage> {
  // The copy is asked first. Its offsets follow the source's, so they can then be lower, but never higher.
  const [copyStart, copyEnd] = await Promise.all([copy.startOffset(), copy.endOffset()])
  const [sourceStart, sourceEnd] = await Promise.all([source.startOffset(), source.endOffset()])
  let endOffset = request.endOffset < 0 ? copyEnd : Math.min(request.endOffset, copyEnd)
  const firstAtSource = Math.max(request.offset, sourceStart)
  if (copyStart > firstAtSource && localEpoch === Infinity) {
    return differs(firstAtSource, `the source starts at offset ${sourceStart}, but the copy starts at ${copyStart}`)
  }
  const offset = Math.max(firstAtSource, copyStart)
  if (offset >= endOffset) return { ...NOTHING, nextOffset: endOffset, endOffset }
  const [copied, original] = await Promise.all([
    readBatches(copy, offset, copyEnd),
    readBatches(source, offset, sourceEnd)
  ])
  if (typeof copied === 'string') return differs(offset, `the copy has an invalid batch: ${copied}`)
  const local = copied.batches.find((one) => batch.partitionLeaderEpoch(one) >= localEpoch)
  if (local !== undefined) endOffset = Math.min(endOffset, batch.baseOffset(local))
  if (offset >= endOffset) return { ...NOTHING, nextOffset: endOffset, endOffset }
  if (typeof original === 'string') return differs(offset, `the source has an invalid batch: ${original}`)
  if (offset >= sourceEnd)
    return differs(offset, `the source ends at offset ${sourceEnd}, but the copy ends at ${endOffset}`)
  const nextOffset = Math.min(endOffset, copied.nextOffset, original.nextOffset)
  const range = { offset, endOffset: nextOffset, isCompacted }
  return { ...(await compareBatches(timers, original.batches, copied.batches, range)), nextOffset, endOffset }
}

/** Resolves with the valid batches from `offset` on, or with the reason why the first one is invalid. */
async function readBatches(reader: PageReader, offset: number, endOffset: number) {
  const bytes = offset < endOffset ? await reader.read(offset) : new Uint8Array(0)
  const batches: Uint8Array[] = []
  let nextOffset = offset
  for (let at = 0; at < bytes.length; at += batch.batchBytes(bytes, at)) {
    const problem = batch.checkBatch(bytes, at, bytes.length)
    if (problem !== undefined && batches.length === 0) return problem
    if (problem !== undefined) break
    if (batch.lastOffset(bytes, at) < nextOffset) continue
    batches.push(bytes.subarray(at, at + batch.batchBytes(bytes, at)))
    nextOffset = batch.lastOffset(bytes, at) + 1
  }
  if (batches.length > 0 || offset >= endOffset) return { batches, nextOffset }
  throw weirError('OFFSET_NOT_AVAILABLE', `a leader returned no records at offset ${offset} of ${endOffset}`, 'retry')
}

function differs(offset: number, reason: string): VerifiedPage {
  return { ...NOTHING, nextOffset: offset, endOffset: offset, difference: { offset, reason } }
}
