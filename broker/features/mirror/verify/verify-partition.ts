// Compares one page of a mirrored partition with its source.

import { sleep } from '../../../../src/lib/base/async.ts'
import { ErrorCode, isRetriable, WeirError, weirError } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { firstLocalEpoch } from '../../../../src/lib/metadata/mirror.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { comparePage, differs } from './compare-page.ts'
import { KeyChecks } from './key-checks.ts'
import { copyReader, sourceReader } from './page-reads.ts'
import type { VerifiedPage, VerifyRequest } from './verify-page.ts'

export interface VerifyDependencies extends Pick<Ports, 'random' | 'timers'> {
  readonly brokerCalls: Pick<BrokerCalls, 'call'>
  image(): MetadataImage
}

const RETRY_DELAYS_MS = [50, 200, 500, 1_000]
/** The key checks in progress end with the manager that owns the client. */
const keyChecks = new WeakMap<KafkaSource, KeyChecks>()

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
  const image = deps.image()
  const { endOffset, offset, partition } = request
  const topic = topicByName(image, request.topic)
  if (topic?.mirror === undefined || topic.partitions[partition] === undefined) {
    throw weirError('INVALID_REQUEST', `${request.topic.slice(0, 249)}-${partition} is not a mirrored partition`)
  }
  if (![offset, endOffset].every(Number.isSafeInteger) || offset < 0 || endOffset < -1) {
    throw weirError('INVALID_REQUEST', `invalid range of offsets from ${offset} to ${endOffset}`)
  }
  const source = await sourceReader(cluster, topic, partition)
  if (source === undefined) return differs(offset, 'the topic has been deleted or re-created at the source')
  const copy = copyReader(deps.brokerCalls, topic, partition)
  const localEpoch = firstLocalEpoch(topic, partition)
  const compared = { source, copy, isCompacted: await source.isCompacted(), localEpoch }
  if (!request.checkKeys) {
    const page = await comparePage(deps.timers, compared, request)
    // The damage that stopped the copy lies just beyond the compared range.
    const { stop } = topic.mirror
    const isDamaged = stop?.code === 'corrupt' && stop.reason.startsWith(`partition ${partition}:`)
    if (!isDamaged || page.difference !== undefined || page.nextOffset < page.endOffset) return page
    return { ...page, difference: { offset: page.endOffset, reason: `the copy has stopped: ${stop.reason}` } }
  }
  if (endOffset < 0) throw weirError('INVALID_REQUEST', 'check_keys requires an end offset')
  if (!keyChecks.has(cluster)) keyChecks.set(cluster, new KeyChecks(deps))
  return keyChecks.get(cluster)!.advance(`${topic.id} ${partition}`, compared, endOffset)
}
