// Finds the records and tombstones that promoted copies may lack. A mirror cannot fence the source's producers.

import { ErrorCode, errorName } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { checkMirrorSecrets } from '../../../../src/lib/metadata/mirror-checks.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { problem, tombstoneWarnings } from '../manager/problems.ts'
import { readOffsets } from '../manager/source-offsets.ts'
import { withSource } from './definition.ts'
import { promotedTopics } from './status.ts'

/** The source of a promoted topic is often gone. */
const TIMEOUT_MS = 5_000

export async function findLateRecords(
  deps: MirrorDependencies,
  mirror: MirrorImage,
  caller: BrokerCaller
): Promise<readonly MirrorProblem[]> {
  const promoted = promotedTopics(deps.image(), mirror)
  if (promoted.length === 0) return []
  const tombstones = promoted.flatMap(tombstoneWarnings)
  if (checkMirrorSecrets(mirror) !== undefined)
    return [...tombstones, unchecked('the mirror no longer has its credentials')]
  const brief = { ...caller, timeoutMs: Math.min(caller.timeoutMs, TIMEOUT_MS) }
  const found = await resultOf(withSource(deps, mirror, brief, (source) => compareEnds(source, promoted)))
  return [...tombstones, ...(found.ok ? found.value : [unchecked(found.fault.message)])]
}

async function compareEnds(source: KafkaSource, promoted: readonly TopicImage[]): Promise<MirrorProblem[]> {
  const { topics } = await source.metadata(promoted.map(({ name }) => name))
  const allEnds = await readOffsets(source, [...topics.values()], 'end')
  return promoted.flatMap(({ mirror, name }) => {
    const { promotedEnd, promotedEnds, sourceTopicId } = mirror!
    const original = topics.get(name)
    if (original === undefined || original.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return []
    if (original.errorCode !== 0) return unchecked(errorName(original.errorCode), name)
    if (promotedEnd === undefined) return unchecked('a partition had no leader here during the promotion', name)
    const ends = allEnds.get(name)!
    if (!ends.ok) return unchecked(ends.fault.message, name)
    // A forgotten producer can re-create a deleted topic.
    const isOriginal = sourceTopicId === '' || sourceTopicId === original.topicId
    const late = ends.value.reduce((sum, end) => sum + end, 0) - (isOriginal ? promotedEnd : 0)
    if (late <= 0) return []
    const copied = isOriginal ? promotedEnds : []
    const where = copied === undefined ? '' : ` (${rangesText(name, copied, ends.value)})`
    const text = `the source has up to ${late} offsets that the promotion did not include${where}`
    return problem('late', `${text}; stop its producers, and save them`, { topic: name })
  })
}

/** The source may have more partitions than were copied. */
function rangesText(topic: string, copied: readonly number[], ends: readonly number[]): string {
  const ranges = ends.flatMap((end, partition) => {
    const first = copied[partition] ?? 0
    return end > first ? `${topic}:${partition} from ${first} to ${end - 1}` : []
  })
  return ranges.join(', ')
}

function unchecked(reason: string, topic = ''): MirrorProblem {
  return problem('unchecked', `cannot tell whether the source received records after the promotion: ${reason}`, {
    topic
  })
}
