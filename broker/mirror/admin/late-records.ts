// Finds the records and tombstones that promoted copies may lack. A mirror cannot fence the source's producers.

import { ErrorCode, errorName } from '../../../src/base/error-code.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import type { TopicImage } from '../../../src/metadata/image.ts'
import { checkMirrorSecrets } from '../../../src/metadata/mirror-checks.ts'
import type { MirrorImage } from '../../../src/metadata/mirror.ts'
import type { MirrorProblem } from '../../../src/rpc/messages.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { BrokerCaller } from '../../cluster/broker-calls.ts'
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
    const { promotedEnd, sourceTopicId } = mirror!
    const original = topics.get(name)
    if (original === undefined || original.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return []
    if (original.errorCode !== 0) return unchecked(errorName(original.errorCode), name)
    if (promotedEnd === undefined) return unchecked('a partition had no leader here during the promotion', name)
    const ends = allEnds.get(name)!
    if (!ends.ok) return unchecked(ends.fault.message, name)
    // A forgotten producer can re-create a deleted topic.
    const copied = sourceTopicId === '' || sourceTopicId === original.topicId ? promotedEnd : 0
    const late = ends.value.reduce((sum, end) => sum + end, 0) - copied
    const text = `the source has up to ${late} offsets that the promotion did not include; stop its producers, and save them`
    return late > 0 ? problem('late', text, { topic: name }) : []
  })
}

function unchecked(reason: string, topic = ''): MirrorProblem {
  return problem('unchecked', `cannot tell whether the source received records after the promotion: ${reason}`, {
    topic
  })
}
