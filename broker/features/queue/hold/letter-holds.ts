// Holds the dead letters of redriven jobs, whose records may be gone. Coordinators list them with the queues of the topic
// that has the letters.

import { getOrCreate, groupByKey } from '../../../../src/lib/base/maps.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { deadJobsTopicName } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import type { DelayingQueue } from '../../../../src/lib/rpc/messages.ts'
import { PageKind, totalsOf, type DeliveryState } from '../../../group/share/delivery-state.ts'
import { heldLettersOf, type HeldLetter } from '../../../group/share/held-letters.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import { stateOf, type StoredTopic } from '../../../group/share/stored-states.ts'
import { RECORD_REMOVAL, type Hold } from '../../../log/cleanup/hold.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { LetterTopics } from '../dead/letter-topics.ts'
import { ignoreFault } from './queue-table.ts'

export interface LetterListingDependencies {
  readonly timers: Timers
  image(): MetadataImage
  settingsOf(groupId: string, isWorkerQueue: boolean): ShareGroupSettings
}

type StateRecord = NonNullable<StoredTopic['records'][number]>

const STATE_BYTES_PER_ITEM = 256
/** Any queue may have letters in a topic, so each listing would otherwise decode all states. */
const summaries = new WeakMap<StateRecord, ReturnType<typeof summarize>>()

/** Returns the letters that each queue holds, by the topic that has them. */
export async function listHeldLetters(deps: LetterListingDependencies, stored: readonly StoredTopic[]) {
  const image = deps.image()
  const pace = pacer(deps.timers)
  const listed: Pick<DelayingQueue, 'group' | 'isIdle' | 'letters' | 'topicId'>[] = []
  for (const { group, isIdle: isGroupIdle, records, topicId: sourceId } of stored) {
    let isIdle = isGroupIdle === true
    const held = await pace(
      records.filter((record): record is StateRecord => record !== undefined && record.state.length > 0),
      (record) => {
        const { isWorkerQueue, letters, mayWait } = getOrCreate(summaries, record, () => summarize(record))
        if (letters?.length === 0) return letters
        isIdle &&= !mayWait
        const { deadLetterTopic, isHoldEnabled } = deps.settingsOf(group, isWorkerQueue)
        if (!isHoldEnabled || !topicSetting(image, sourceId, 'queue.hold.enable')) return []
        return letters ?? [deadJobsTopicName(image), deadLetterTopic].flatMap((name) => allLetters(image, name))
      },
      (record) => 1 + record.state.length / STATE_BYTES_PER_ITEM
    )
    for (const [topicId, letters] of groupByKey(held.flat(), (letter) => letter.topicId))
      listed.push({ group, topicId, letters, isIdle })
  }
  return listed
}

function summarize(record: StateRecord) {
  const state = stateOf(record)
  return {
    isWorkerQueue: state?.isWorkerQueue !== false,
    letters: state && heldLettersOf(state),
    mayWait: !state || hasWaitingJobs(state)
  }
}

/** The totals do not say which jobs are not due, or block their keys, so any of them may be a redriven one. */
function hasWaitingJobs(state: DeliveryState): boolean {
  const [scheduled = 0, retrying = 0] = totalsOf(state, PageKind.parked)?.counts ?? []
  if (scheduled + retrying > 0 || totalsOf(state, PageKind.blockedKeys) !== undefined) return true
  return state.unfinished.some(({ notBeforeMs }) => notBeforeMs > 0)
}

function allLetters(image: MetadataImage, name: string): readonly HeldLetter[] {
  const topic = topicByName(image, name)
  return topic?.partitions.map((_, partition) => ({ topicId: topic.id, partition, offset: 0 })) ?? []
}

/** Returns one hold for each queue that has letters in a partition that this broker leads. */
export async function letterHolds(
  topics: Pick<LetterTopics, 'firstPartOf'>,
  { index: partition, log, topicId }: Partition,
  queues: readonly Pick<DelayingQueue, 'group' | 'letters'>[]
): Promise<readonly Hold[]> {
  const holds: Hold[] = []
  for (const [name, entries] of groupByKey(queues, ({ group }) => group)) {
    let first = Infinity
    for (const { offset } of entries.flatMap(({ letters }) => letters.filter((one) => one.partition === partition))) {
      first = Math.min(first, offset)
      if (first <= log.logStartOffset) break
      first = Math.min(first, (await topics.firstPartOf({ topicId, partition, offset }).catch(ignoreFault)) ?? 0)
    }
    if (first < Infinity) holds.push({ kind: 'queue', name, offset: first, blocks: RECORD_REMOVAL })
  }
  return holds
}
