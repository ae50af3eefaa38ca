// Finds out whether a source's ACLs hide selected topics or groups, which it omits from its lists without an error.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { KafkaSource, SourceMetadata } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeLogDirs } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import type { NameFilter } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { problem } from './problems.ts'
import { isWanted, type Selector } from './topic-selection.ts'

const NAMES_MAX = 100

/** For each topic name, the size of each replica, by `BROKER PARTITION`. */
export type ReplicaSizes = ReadonlyMap<string, ReadonlyMap<string, number>>

/** This needs DESCRIBE on the source cluster, which copying does not, so a failure only leaves replicas out. */
export async function readReplicaSizes(source: KafkaSource, { brokers }: SourceMetadata): Promise<ReplicaSizes> {
  const sizes = new Map<string, Map<string, number>>()
  const readFrom = async (id: number) => {
    const { results } = await source.send(id, describeLogDirs, { topics: null })
    for (const { name, partitions } of results.flatMap((directory) => directory.topics)) {
      const replicas = getOrCreate(sizes, name, () => new Map<string, number>())
      for (const { isFutureKey, partitionIndex, partitionSize } of partitions) {
        if (!isFutureKey) replicas.set(`${id} ${partitionIndex}`, partitionSize)
      }
    }
  }
  await Promise.all([...brokers.keys()].map((id) => resultOf(readFrom(id))))
  return sizes
}

/** Asks for the topics that have replicas but are not listed, and for an unused name that matches each pattern. */
export async function findHidden(
  source: KafkaSource,
  mirror: Selector,
  catalog: SourceMetadata,
  replicas: ReplicaSizes
): Promise<MirrorProblem[]> {
  const isUnlisted = (name: string) => !catalog.topics.has(name) && isWanted(mirror, name)
  const stored = [...replicas.keys()].filter(isUnlisted).sort().slice(0, NAMES_MAX)
  const topicSamples = samplesOf(mirror.settings.topics)
  const groupSamples = samplesOf(mirror.settings.groups)
  const [topics, groups] = await Promise.all([
    resultOf(source.metadata([...stored, ...topicSamples.keys()].filter(isUnlisted))),
    resultOf(
      source.send('any', describeGroups, { groups: [...groupSamples.keys()], includeAuthorizedOperations: false })
    )
  ])
  const hidesTopic = (name: string) =>
    topics.ok && topics.value.topics.get(name)?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
  const hidesGroup = (name: string) =>
    groups.ok &&
    groups.value.groups.find(({ groupId }) => groupId === name)?.errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED
  const uncovered = (noun: string, samples: ReadonlyMap<string, string>, hides: (name: string) => boolean) =>
    [...samples]
      .filter(([name]) => hides(name))
      .map(([, pattern]) => {
        const text = `the mirror may not describe every ${noun} that matches "${pattern}" at the source`
        return problem('hidden', `${text}, and hidden ones are not copied; grant DESCRIBE, or narrow --${noun}`)
      })
  const text = "the source's ACLs hide it, so it is not copied; grant READ and DESCRIBE_CONFIGS, or exclude it"
  return [
    ...stored.filter(hidesTopic).map((topic) => problem('hidden', text, { topic })),
    ...uncovered('topic', topicSamples, hidesTopic),
    ...uncovered('group', groupSamples, hidesGroup)
  ]
}

/** Maps a selected name to the pattern from which it was made. */
function samplesOf(filter: NameFilter): ReadonlyMap<string, string> {
  return new Map(
    (filter.include.length === 0 ? ['*'] : filter.include)
      .map((pattern) => [pattern.replaceAll('*', 'weir-mirror-check').replaceAll('?', '_'), pattern] as const)
      .filter(([name]) => matchesFilter(filter, name))
  )
}
