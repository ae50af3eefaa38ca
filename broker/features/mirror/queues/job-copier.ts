// Copies the job states and the dead jobs of a Weir source's queues. It keeps the latest snapshots of both clusters, so
// that a round transfers only what has changed. Each round checks them against both coordinators. They cannot be
// evicted, because a large one takes several rounds to read.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, valueOf, weirError, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate, groupByKey } from '../../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import type { Random, Timers } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { fetchHighWatermarks } from '../../../cluster/high-watermarks.ts'
import type { CopyRound } from '../../../group/offsets/copy-requests.ts'
import { encodeDeliveryState } from '../../../group/share/delivery-state.ts'
import { NO_STATE } from '../../../group/share/share-requests.ts'
import { pageDigest, withDigest, type LetterSenderDependencies, type PartitionId } from '../../queue/exports.ts'
import type { GroupProgress } from '../groups/group-report.ts'
import type { SourceOffset } from '../groups/source-offsets.ts'
import { copiedState } from './copied-state.ts'
import { idOf, LetterCopies, type LetterRound } from './letter-copies.ts'
import { isComplete, NO_SNAPSHOT, readLocalSnapshots, readSourceSnapshots, type Snapshot } from './snapshots.ts'
import { storeStates, type StateChange } from './state-store.ts'

export interface JobCopierDependencies extends LetterSenderDependencies {
  readonly timers: Timers
  readonly random: Random
  readonly brokerCalls: Pick<BrokerCalls, 'call' | 'callLeaders'>
  image(): MetadataImage
}

export interface JobRound {
  readonly id: CopyRound
  readonly source: KafkaSource
  /** The copies, by name. */
  readonly topics: ReadonlyMap<string, TopicImage>
}

export interface QueuePartition extends TopicPartition {
  readonly group: string
}

export type JobProblem = Pick<GroupProgress, 'state' | 'reason'>

interface CopiedPartition extends QueuePartition, PartitionId {
  readonly letters: LetterCopies
  source: Snapshot
  local: Snapshot
  /** The size of the source's pages. */
  bytes: number
  /** Orders the partitions by when their state was last complete, or had failed. */
  turn: number
}

interface Step extends JobRound, Pick<LetterRound, 'logStartOffset' | 'hasTime' | 'pause'> {
  readonly brokerId: number
}

/** After this long, the reading of states and then the copying of letters leave the rest to the next round. */
const PHASE_MS = 1_000
/** This is enough for about 20 million scheduled or dead jobs. */
const SNAPSHOT_BYTES_MAX = 256 * 1024 * 1024
const PARTITIONS_PER_TURN = 100

/** Rejects with a WeirError if the source is unreachable. */
export async function canCopyJobs(image: MetadataImage, source: KafkaSource): Promise<boolean> {
  return supports(image, 'queueHolds') && (await source.isWeir())
}

/** Removes the estimates from which a position is corrected and warnings are made, because the states are exact. */
export function withoutEstimates(offset: SourceOffset): SourceOffset {
  return { ...offset, lag: -1, deadJobs: undefined }
}

export class JobCopier {
  readonly #deps: JobCopierDependencies
  /** By group, and then by topic id and partition. */
  readonly #queues = new StringMap<Map<string, CopiedPartition>>()
  #bytes = 0
  #turns = 0

  constructor(deps: JobCopierDependencies) {
    this.#deps = deps
  }

  /**
   * Resolves with a problem for each queue whose states were not all stored. The queues must exist here, and have the
   * coordinator `brokerId` at the source.
   */
  async copy(round: JobRound, brokerId: number, wanted: readonly QueuePartition[]): Promise<StringMap<JobProblem>> {
    const { brokerCalls, letters, timers } = this.#deps
    const partitions = wanted.map((one) => this.#find(one, round.topics.get(one.topic)!.id))
    // Those that have waited longest go first, in case the time runs out again.
    partitions.sort((a, b) => a.turn - b.turn)
    const hasReadTime = this.#startPhase()
    const queries = (side: 'source' | 'local') => partitions.map((one) => ({ ...one, known: one[side] }))
    const [sources, locals] = await Promise.all([
      readSourceSnapshots(round.source, brokerId, queries('source'), hasReadTime),
      readLocalSnapshots(this.#deps, queries('local'), hasReadTime)
    ])
    const ends = await fetchHighWatermarks(brokerCalls, partitions)
    const starts = new Map<string, Promise<number>>()
    const logStartOffset = (id: PartitionId) => getOrCreate(starts, keyOf(id), () => letters.logStartOffset(id))
    const step = {
      ...round,
      brokerId,
      logStartOffset,
      hasTime: this.#startPhase(),
      pause: () => yieldToEventLoop(timers)
    }
    const problems = new StringMap<JobProblem>()
    const report = (group: string, problem: JobProblem) => {
      if (problems.get(group)?.state !== 'failed') problems.set(group, problem)
    }
    const changes: (StateChange & { readonly group: string })[] = []
    for (const [at, one] of partitions.entries()) {
      if (at > 0 && at % PARTITIONS_PER_TURN === 0) await step.pause()
      const change = await resultOf(this.#prepare(step, one, sources[at]!, locals[at]!, ends.get(one)))
      if (!change.ok || change.value !== 'behind') one.turn = ++this.#turns
      const name = `the jobs of ${one.topic}-${one.partition}`
      if (!change.ok) report(one.group, problemOf(name, change.fault))
      else if (change.value === 'behind')
        report(one.group, { state: 'behind', reason: `${name} are still being copied` })
      else if (change.value !== 'current') changes.push({ ...change.value, group: one.group })
    }
    await Promise.all(
      Array.from(
        groupByKey(changes, ({ group }) => group),
        async ([group, some]) => {
          const stored = await resultOf(storeStates(this.#deps, round.id, group, some))
          if (!stored.ok) report(group, problemOf('its jobs', stored.fault))
        }
      )
    )
    return problems
  }

  /** Forgets all other queues and topics. */
  retain(groups: readonly GroupProgress[], topics: JobRound['topics']): void {
    const names = new StringSet(groups.filter(({ state }) => state !== 'moved').map(({ group }) => group))
    for (const [group, partitions] of [...this.#queues]) {
      for (const [key, one] of partitions) {
        if (names.has(group) && topics.get(one.topic)?.id === one.topicId) continue
        this.#bytes -= one.bytes
        partitions.delete(key)
      }
      if (partitions.size === 0) this.#queues.delete(group)
    }
  }

  #startPhase(): () => boolean {
    const { clock } = this.#deps
    const endMs = clock.monotonicMs() + PHASE_MS
    return () => clock.monotonicMs() < endMs
  }

  #find({ group, partition, topic }: QueuePartition, topicId: string): CopiedPartition {
    const partitions = getOrCreate(this.#queues, group, () => new Map<string, CopiedPartition>())
    return getOrCreate(partitions, keyOf({ topicId, partition }), () => {
      const letters = new LetterCopies(this.#deps, { groupId: group, topic, topicId, partition })
      return { group, topic, topicId, partition, letters, source: NO_SNAPSHOT, local: NO_SNAPSHOT, bytes: 0, turn: 0 }
    })
  }

  #keepSnapshot(one: CopiedPartition, source: Snapshot): void {
    const bytes = [...source.pages.values()].reduce((sum, { content }) => sum + content.length, 0)
    if (this.#bytes - one.bytes + bytes > SNAPSHOT_BYTES_MAX)
      throw weirError(
        'POLICY_VIOLATION',
        `the job states of the mirror exceed ${SNAPSHOT_BYTES_MAX} bytes`,
        'split the mirror'
      )
    this.#bytes += bytes - one.bytes
    Object.assign(one, { source, bytes })
  }

  /** Copies the letters that the source's state needs, and resolves with the change to the state here. */
  async #prepare(
    step: Step,
    one: CopiedPartition,
    readSource: Result<Snapshot>,
    readLocal: Result<Snapshot>,
    highWatermark: number | undefined
  ): Promise<StateChange | 'behind' | 'current'> {
    const { group, partition, topic, topicId } = one
    const { sourceTopicId, startOffsets } = step.topics.get(topic)!.mirror!
    const source = valueOf(readSource)
    const local = valueOf(readLocal)
    if (source.topicId !== sourceTopicId) throw weirError('UNKNOWN_TOPIC_ID', 'the source has re-created the topic')
    this.#keepSnapshot(one, source)
    one.local = local
    if (!isComplete(source) || !isComplete(local)) return 'behind'
    if (source.state === undefined) return 'current'
    if (highWatermark === undefined) throw weirError('LEADER_NOT_AVAILABLE', 'the copy is unavailable')
    // A new copy may not have moved to its start offset yet.
    const end = Math.max(highWatermark, startOffsets[partition] ?? 0)
    const fetch: LetterRound['fetch'] = async (entries) => {
      const letters = entries.map(({ letter, offset }) => ({ ...letter, jobOffset: offset }))
      const request = { group, topic, partition, letters }
      return (await step.source.call(step.brokerId, methods.queues.exportDeadLetters, request)).letters
    }
    const letters = await one.letters.translate({ ...step, source, local, end, fetch })
    if (letters === undefined) return 'behind'
    const copy = copiedState({ state: source.state, pages: [...source.pages.values()] }, letters, end)
    const { bytes: state, digest } = withDigest(encodeDeliveryState(copy.state, 1))
    const pages = new Map(copy.pages.map((page) => [pageDigest(page), page]))
    const ids = new Set(copy.pages.map(idOf))
    const changed = [
      ...copy.pages.filter((page) => !local.pages.has(pageDigest(page))),
      ...[...local.pages.values()]
        .filter((page) => !ids.has(idOf(page)))
        .map((page) => ({ ...page, content: NO_STATE }))
    ]
    const isCurrent = digest === local.digest && changed.length === 0
    // Both sides now share their pages in memory. The next read shows whether the write has succeeded.
    one.local = { ...(isCurrent ? local : NO_SNAPSHOT), pages }
    return isCurrent ? 'current' : { topicId, partition, baseDigest: local.digest, state, pages: changed }
  }
}

/** A leader fences the manager if it loads the state, for example to list its jobs. */
function problemOf(name: string, { code, hint, message }: Fault): JobProblem {
  const state = code === ErrorCode.FENCED_STATE_EPOCH ? 'behind' : 'failed'
  return {
    state,
    reason: `failed to copy ${name}: ${message}${hint === undefined || hint === 'retry' ? '' : `; ${hint}`}`
  }
}

function keyOf({ partition, topicId }: PartitionId): string {
  return `${topicId} ${partition}`
}
