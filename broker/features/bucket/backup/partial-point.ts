// Turns a round in which some partitions failed into a restore point that repeats their entries from the previous one.

import type { PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../../src/lib/archive/backup/point.ts'
import { assert } from '../../../../src/lib/base/assert.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { mayHaveLetters } from '../../../../src/lib/metadata/filtered-topics.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { BackupProblem, LogChange } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { BackupDependencies } from './dependencies.ts'
import { SCAN_MS, UNKNOWN_CHANGE } from './log-changes.ts'
import { staleProblem } from './problems.ts'
import { isExcluded } from '../excluded-topics.ts'
import { selectPartitions, sourceOf, type SelectedPartition } from './selection.ts'
import { findStale, partitionName, type PartitionFacts } from './stale-set.ts'

export interface IncompleteRound {
  readonly image: MetadataImage
  /** The keys of the partitions that have not reached the cut. */
  readonly failed: ReadonlySet<string>
  readonly isHeld: boolean
  /** The sources whose copies were cut at a boundary. See `sourceOf`. */
  readonly bounded: ReadonlySet<string>
}

export interface PartialPoint {
  /** The entries of the last index, which override those of the brokers. */
  readonly entries: readonly PartitionBackup[]
  /** The round's metadata, with the tier heads that belong to those entries. */
  readonly image: MetadataImage
  readonly problems: readonly BackupProblem[]
}

/** Resolves with undefined if the point could have records without their schemas, or part of a transaction. */
export async function planPartialPoint(
  deps: BackupDependencies,
  { bounded, failed, image, isHeld }: IncompleteRound,
  previous: RestorePoint | undefined
): Promise<PartialPoint | undefined> {
  const partitions = selectPartitions(image)
  const entryOf = (one: SelectedPartition) => previous?.partitions.get(one.key) ?? emptyEntry(one)
  const changes = await inspectAtLeaders(deps, partitions, entryOf)
  // A log forgets a marker when its producer expires. Half of that time allows for clock skew.
  const isRecent = deps.clock.wallMs() - (previous?.timeMs ?? 0) < deps.config['producer.id.expiration.ms'] / 2
  const wasLeftOut = ({ topic: { id } }: SelectedPartition) => {
    if (previous === undefined) return false
    const old = previous.image.topics.get(id)
    return old === undefined ? previous.image.deletedTopics.has(id) : isExcluded(previous.image, old)
  }
  const facts = partitions.map((one): PartitionFacts => {
    const { key, partition, topic } = one
    // The new entry may have lost its warning because of records that a stale partition lacks.
    const wasSplit = entryOf(one).maySplitTransaction === true
    const isCleared = wasSplit && bounded.has(sourceOf(image, topic) ?? '')
    const change = (wasLeftOut(one) || isCleared ? undefined : changes.get(key)) ?? UNKNOWN_CHANGE
    const wasStale = entryOf(one).isStale === true
    const old = previous?.image.topics.get(topic.id)
    return {
      name: partitionName(topic.name, partition),
      role: roleOf(image, topic),
      hasFailed: failed.has(key),
      mirror:
        isCleared || wasStale || old === undefined || isMirrored(old)
          ? (sourceOf(image, topic) ?? topic.mirror?.name)
          : undefined,
      change: { ...change, lacksMarkers: change.lacksMarkers && isRecent && !wasStale }
    }
  })
  const names = findStale(facts, isHeld)
  const repeated = partitions.filter((_, at) => names.has(facts[at]!.name))
  assert(
    facts.every(({ hasFailed, name }) => !hasFailed || names.has(name)),
    'a partition that has not reached the cut must repeat its previous entry'
  )
  // The previous point may have the other half of any transaction in a topic that was excluded or deleted.
  if (repeated.some(wasLeftOut)) return undefined
  if (repeated.some(({ key, topic }) => topic.name === SCHEMAS_TOPIC && !changes.get(key)?.isUnchanged))
    return undefined
  const isStale = ({ topic }: SelectedPartition) => topic.name !== TRANSACTIONS_TOPIC
  const heads = new Map(image.remote.heads)
  const problems: BackupProblem[] = []
  for (const [{ id, name }, stale] of groupByKey(repeated.filter(isStale), ({ topic }) => topic)) {
    const indexes = stale.map(({ partition }) => partition)
    // The oldest point's heads decide which tier objects are swept.
    const own = new Map(heads.get(id))
    for (const index of indexes) {
      const head = previous?.image.remote.heads.get(id)?.get(index)
      if (head === undefined) own.delete(index)
      else own.set(index, head)
    }
    heads.set(id, own)
    problems.push(staleProblem(name, indexes))
  }
  return {
    entries: repeated.map((one) => ({
      ...entryOf(one),
      rewrite: undefined,
      isExcluded: !isStale(one),
      isStale: isStale(one)
    })),
    image: { ...image, remote: { ...image.remote, heads } },
    problems
  }
}

/** The result is keyed by `partitionKey`, and lacks the partitions whose leader does not respond. */
export async function inspectAtLeaders(
  { brokerCalls }: BackupDependencies,
  partitions: readonly SelectedPartition[],
  entryOf: (partition: SelectedPartition) => PartitionBackup
): Promise<ReadonlyMap<string, LogChange>> {
  const found = new Map<string, LogChange>()
  const caller = { principal: NODE, timeoutMs: 2 * SCAN_MS }
  const calls = Array.from(
    groupByKey(partitions, ({ leader }) => leader),
    async ([leader, led]) => {
      if (leader < 0) return
      const logs = led.map((one) => {
        const { endOffset, lastEpoch } = entryOf(one)
        return { key: one.key, leaderEpoch: one.leaderEpoch, endOffset, lastEpoch }
      })
      try {
        const { changes } = await brokerCalls.call(leader, methods.replica.inspectBackup, { logs }, caller)
        for (const [at, { key }] of led.entries()) found.set(key, changes[at] ?? UNKNOWN_CHANGE)
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
      }
    }
  )
  await Promise.all(calls)
  return found
}

function roleOf(image: MetadataImage, topic: TopicImage): PartitionFacts['role'] {
  if (topic.name === TRANSACTIONS_TOPIC) return 'transactions'
  if (topic.name === OFFSETS_TOPIC) return 'groups'
  return mayHaveLetters(image, topic) ? 'dead-jobs' : 'records'
}

export function emptyEntry({ partition, topic }: SelectedPartition): PartitionBackup {
  return {
    topicId: topic.id,
    partition,
    logStartOffset: 0,
    endOffset: 0,
    lastEpoch: -1,
    purgedOffset: -1,
    isExcluded: false,
    baseOffset: 0,
    appliedOffset: 0,
    extents: [],
    rewrite: undefined
  }
}
