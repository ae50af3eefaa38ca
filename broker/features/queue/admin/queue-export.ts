// Serves the job states and the dead letters of this coordinator's queues to a mirror. Both can quote jobs, so they need
// the permission to read the topic.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { ByteReader } from '../../../../src/lib/base/bytes.ts'
import {
  errFrom,
  fault,
  ok,
  valueOf,
  WeirError,
  weirError,
  type Fault,
  type Result
} from '../../../../src/lib/base/error-code.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import type { TopicPartition } from '../../../../src/lib/base/topic-partition.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { unary, type Clock, type Handler, type Timers } from '../../../../src/lib/ports.ts'
import type {
  ExportDeadLettersRequest,
  ExportedDeadLetter,
  ExportedQueueState,
  KnownQueueState
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { listsJobs } from '../../../group/share/delivery-state.ts'
import { NO_STATE, type SharePage } from '../../../group/share/share-requests.ts'
import { UNAVAILABLE, type LetterTopics } from '../dead/letter-topics.ts'
import { exportState, isLetterPage, pageDigest } from './exported-state.ts'

export interface QueueExportDependencies {
  readonly access: Access
  readonly clock: Clock
  readonly timers: Timers
  readonly groups: Pick<GroupCoordinator, 'exportShareStates'>
  readonly letters: Pick<LetterTopics, 'read'>
  image(): MetadataImage
}

/** The limits of one request. */
export const EXPORT_ITEMS_MAX = 1_000
export const EXPORT_DIGESTS_MAX = 100_000
/** A response ends with the page, state or letter that reaches this size. */
const RESPONSE_BYTES = 1024 * 1024
const PAGE_OVERHEAD_BYTES = 16
const LETTERS_MS = 1_000
/** For pacing, this many pages count as one item. */
const PAGES_PER_ITEM = 10
const NOTHING: ExportedQueueState = {
  status: null,
  topicId: '',
  isCopy: false,
  isUnchanged: false,
  pages: [],
  removedDigests: [],
  hasMore: false,
  state: NO_STATE
}
const NO_LETTER: ExportedDeadLetter = {
  attempts: 0,
  error: 'the dead letter of this job was deleted',
  worker: '',
  batch: NO_STATE
}

export function queueExport(deps: QueueExportDependencies): readonly Handler[] {
  return [
    unary(methods.queues.exportQueueStates, async ({ partitions }, { principal }) => {
      checkCount('partitions', partitions.length, EXPORT_ITEMS_MAX)
      const digests = partitions.reduce((sum, { pageDigests }) => sum + pageDigests.length, 0)
      checkCount('page digests', digests, EXPORT_DIGESTS_MAX)
      const room = { bytes: RESPONSE_BYTES }
      return {
        partitions: await pacer(deps.timers)(
          partitions,
          (known) => exportPartition(deps, known, principal, room),
          ({ pageDigests }) => 1 + pageDigests.length / PAGES_PER_ITEM
        )
      }
    }),
    unary(methods.queues.exportDeadLetters, async (request, { principal }) => {
      checkCount('letters', request.letters.length, EXPORT_ITEMS_MAX)
      return { letters: await exportLetters(deps, request, principal) }
    })
  ]
}

async function exportPartition(
  deps: QueueExportDependencies,
  known: KnownQueueState,
  principal: Principal,
  room: { bytes: number }
): Promise<ExportedQueueState> {
  const failure = (error: Fault) => ({ ...NOTHING, status: statusOf(error) })
  const found = findTopicId(deps, known, principal)
  if (!found.ok) return failure(found.fault)
  const topicId = found.value
  const { partition } = known
  const read = await deps.groups.exportShareStates(known.group, principal, (states, isCopy): ExportedQueueState => {
    const record = states.get(topicId, partition)
    const state = exportState(record?.state ?? NO_STATE)
    if (!state.ok) return failure(state.fault)
    const head = { ...NOTHING, topicId, isCopy: isCopy(topicId), finishedAtMove: record?.finishedAtMove }
    if (state.value.digest === known.digest) return { ...head, isUnchanged: true }
    if (known.isProbe || room.bytes <= 0) return { ...head, hasMore: true }
    const pages = states.pages.usedBy(topicId, partition, record).filter(listsJobs)
    const changes = changedPages(pages, known.pageDigests, room)
    if (changes.hasMore) return { ...head, ...changes }
    room.bytes -= state.value.bytes.length
    return { ...head, ...changes, state: state.value.bytes }
  })
  return read.ok ? read.value : failure(read.fault)
}

function changedPages(current: readonly SharePage[], knownDigests: readonly number[], room: { bytes: number }) {
  const unmatched = new Set(knownDigests)
  const pages: SharePage[] = []
  for (const page of current) {
    if (unmatched.delete(pageDigest(page))) continue
    if (room.bytes <= 0) return { pages, hasMore: true }
    room.bytes -= PAGE_OVERHEAD_BYTES + page.content.length
    pages.push(page)
  }
  return { pages, removedDigests: [...unmatched], hasMore: false }
}

async function exportLetters(
  deps: QueueExportDependencies,
  request: ExportDeadLettersRequest,
  principal: Principal
): Promise<readonly ExportedDeadLetter[]> {
  const { group: groupId, partition, topic } = request
  const topicId = valueOf(findTopicId(deps, request, principal))
  const pages = await deps.groups.exportShareStates(groupId, principal, (states) =>
    states.pages.usedBy(topicId, partition, states.get(topicId, partition))
  )
  // The caller chooses the positions, and must not reach other topics with them. A page starts with its letters' topic.
  const letterTopics = new Set(
    valueOf(pages)
      .filter(isLetterPage)
      .map(({ content }) => new ByteReader(content).string())
  )
  const deadlineMs = deps.clock.monotonicMs() + LETTERS_MS
  const letters: ExportedDeadLetter[] = []
  let bytes = 0
  for (const { jobOffset, ...position } of request.letters) {
    const source = { groupId, topic, topicId, partition }
    const stored = letterTopics.has(position.topicId)
      ? await deps.letters.read(position, source, jobOffset).catch(withoutDetails)
      : undefined
    const { 'delivery.count': attempts, message: error = '', worker = '' } = stored?.headers ?? {}
    const letter = stored && { attempts: Number(attempts) | 0, error, worker, batch: stored.batch ?? NO_STATE }
    letters.push(letter ?? NO_LETTER)
    bytes += error.length + (letter?.batch.length ?? 0)
    if (bytes >= RESPONSE_BYTES || deps.clock.monotonicMs() > deadlineMs) break
  }
  return letters
}

function findTopicId(
  deps: QueueExportDependencies,
  { group, partition, topic: name }: TopicPartition & { readonly group: string },
  principal: Principal
): Result<string> {
  const { access } = deps
  const denial = access.authorize(principal, 'exportQueue', group) ?? access.authorize(principal, 'fetch', name)
  if (denial !== undefined) return errFrom(denial)
  const topic = topicByName(deps.image(), name)
  if (topic?.partitions[partition] !== undefined) return ok(topic.id)
  return errFrom(fault('UNKNOWN_TOPIC_OR_PARTITION', `partition ${name.slice(0, 249)}-${partition} does not exist`))
}

/** The original message can name the dead-letter topic, which the caller may not be allowed to know. */
function withoutDetails(error: unknown): never {
  throw error instanceof WeirError ? new WeirError(UNAVAILABLE) : error
}

function checkCount(noun: string, count: number, limit: number): void {
  if (count > limit) throw weirError('INVALID_REQUEST', `too many ${noun} in one request: ${count} (limit ${limit})`)
}
