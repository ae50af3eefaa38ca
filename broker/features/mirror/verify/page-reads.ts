// Reads one page of a partition from its leader in this cluster, and from its leader at the source.

import { ErrorCode, throwIf, weirError } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import { fetch, listOffsets } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { NO_UUID } from '../../../../src/lib/kafka/schema.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { sourceFault } from '../groups/source-groups.ts'

/** One side of the comparison. The methods reject with a WeirError. */
export interface PageReader {
  startOffset(): Promise<number>
  /** Returns the high watermark. */
  endOffset(): Promise<number>
  /** The last batch may be incomplete. */
  read(offset: number): Promise<Uint8Array>
}

interface SourceReader extends PageReader {
  /** Asks the leader for its cleanup.policy, because the copy's settings follow it with a delay. */
  isCompacted(): Promise<boolean>
}

const PAGE_BYTES = 4 * 1024 * 1024
const PAGE_BYTES_MIN = 16 * 1024
const CALLER = { principal: NODE, timeoutMs: 10_000 }
const LATEST = -1
const EARLIEST = -2
const FORM_BATCHES = 1
const READ_UNCOMMITTED = 0
const TOPIC_RESOURCE = 2
const POLICY = 'cleanup.policy'
/** Later versions of Fetch need a topic id. */
const NAMED_VERSION = 12

/** Kafka withholds a whole response that would exceed a quota, so pages shrink while a source throttles them. */
const pageSizes = new WeakMap<KafkaSource, number>()

export function copyReader(calls: Pick<BrokerCalls, 'call'>, topic: TopicImage, partition: number): PageReader {
  const { leader } = topic.partitions[partition]!
  if (leader < 0) throw weirError('LEADER_NOT_AVAILABLE', `${topic.name}-${partition} currently has no leader`, 'retry')
  const id = { topic: topic.name, topicId: topic.id, partition }
  const list = async (timestamp: number) => {
    const { partitions } = await calls.call(
      leader,
      methods.data.listOffsets,
      { partitions: [{ ...id, timestamp }] },
      CALLER
    )
    throwIf(faultOf(partitions[0]!.status))
    return partitions[0]!.offset
  }
  const read = async (offset: number) => {
    const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: PAGE_BYTES }
    const requested = [{ ...id, offset, maxBytes: PAGE_BYTES }]
    const request = { ...limits, form: FORM_BATCHES, isolation: READ_UNCOMMITTED, partitions: requested } as const
    const { partitions } = await calls.call(leader, methods.data.fetch, request, CALLER)
    throwIf(faultOf(partitions[0]!.status))
    return partitions[0]!.batches
  }
  return { startOffset: () => list(EARLIEST), endOffset: () => list(LATEST), read }
}

/** Resolves with undefined if the topic has been deleted or re-created at the source. */
export async function sourceReader(
  source: KafkaSource,
  topic: TopicImage,
  partition: number
): Promise<SourceReader | undefined> {
  const { name } = topic
  const check = (code: number = ErrorCode.LEADER_NOT_AVAILABLE, action = `read ${name}-${partition}`) =>
    throwIf(sourceFault(code, action))
  const original = (await source.metadata([name])).topics.get(name)
  if (original === undefined || original.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return undefined
  check(original.errorCode)
  if (!['', original.topicId].includes(topic.mirror!.sourceTopicId)) return undefined
  const leader = original.partitions[partition]?.leaderId ?? -1
  if (leader < 0) check(ErrorCode.LEADER_NOT_AVAILABLE)
  const list = async (timestamp: number) => {
    const topics = [{ name, partitions: [{ partitionIndex: partition, timestamp }] }]
    const result = (await source.send(leader, listOffsets, { replicaId: -1, topics })).topics[0]?.partitions[0]
    check(result?.errorCode)
    return result!.offset
  }
  const read = async (fetchOffset: number) => {
    const maxBytes = pageSizes.get(source) ?? PAGE_BYTES
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: maxBytes }]
    const topics = [{ topic: name, topicId: original.topicId || NO_UUID, partitions }]
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes, topics }
    const response = await source.send(leader, fetch, request, original.topicId ? {} : { maxVersion: NAMED_VERSION })
    check(response.errorCode)
    const result = response.responses[0]?.partitions[0]
    const isWithheld = response.throttleTimeMs > 0 && !result?.records?.length
    pageSizes.set(source, isWithheld ? PAGE_BYTES_MIN : Math.min(2 * maxBytes, PAGE_BYTES))
    if (isWithheld) check(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
    check(result?.errorCode)
    return result!.records ?? new Uint8Array(0)
  }
  const isCompacted = async () => {
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: name, configurationKeys: [POLICY] }]
    const [result] = (await source.send(leader, describeConfigs, { resources })).results
    check(result?.errorCode, `read the settings of ${name}`)
    return result!.configs.some((one) => one.name === POLICY && one.value?.includes('compact') === true)
  }
  return { startOffset: () => list(EARLIEST), endOffset: () => list(LATEST), read, isCompacted }
}
