// Lists the queues of this broker's coordinators with their first unfinished offsets. No share partition is loaded.

import { valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import { StringSet } from '../../../../src/lib/base/string-map.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import type {
  DelayingQueue,
  ListDelayingQueuesRequest,
  ListDelayingQueuesResponse
} from '../../../../src/lib/rpc/messages.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { DELETED_QUEUES } from '../../../group/share/deleted-queues.ts'
import { startOffsetOf, stateStartingAt } from '../../../group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import { stateOf, type StoredTopic } from '../../../group/share/stored-states.ts'
import { areUnclaimed } from '../../../group/share/unclaimed-states.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { hasOpenLossIn } from '../state-losses.ts'
import { listHeldLetters } from './letter-holds.ts'

export interface ListingDependencies {
  readonly replicas: Pick<ReplicaManager, 'partition'>
  readonly timers: Timers
  readonly groups: Pick<GroupCoordinator, 'confirmShareTopics' | 'listShareTopics'>
  image(): MetadataImage
  settingsOf(groupId: string, isWorkerQueue: boolean): ShareGroupSettings
}

const STATE_BYTES_PER_ITEM = 256
const NOT_READING = { partitions: [], positions: [], isHoldEnabled: false }

/** Throws a WeirError unless the list is complete and committed. */
export async function listQueues(
  deps: ListingDependencies,
  { offsetsPartitions, topicIds }: ListDelayingQueuesRequest
): Promise<ListDelayingQueuesResponse> {
  const selected = new StringSet()
  await pacer(deps.timers)(topicIds, (topicId) => selected.add(topicId))
  const offsetsId = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.id ?? ''
  const missing = offsetsPartitions.find((index) => deps.replicas.partition(offsetsId, index)?.leader === undefined)
  if (missing !== undefined) throw weirError('NOT_COORDINATOR', `this broker does not lead ${OFFSETS_TOPIC}-${missing}`)
  const stored = valueOf(deps.groups.listShareTopics(() => true))
  valueOf(await deps.groups.confirmShareTopics())
  const isSelected = ({ topicId }: { readonly topicId: string }) => selected.has(topicId)
  // A caller of release 0.4 selects no topics, and so gets no queues that only hold dead letters in a topic. It would
  // mistake them for queues that read that topic.
  const holders = (await listHeldLetters(deps, stored)).filter(isSelected).map((one) => ({ ...NOT_READING, ...one }))
  const queues = await describeQueues(deps, selected.size === 0 ? stored : stored.filter(isSelected))
  return {
    queues: [...queues, ...holders],
    hasPositions: true,
    hasOpenLoss: offsetsPartitions.some((index) => hasOpenLossIn(deps, index))
  }
}

/** Omits the groups that behave as in Kafka. */
export async function describeQueues(
  deps: Pick<ListingDependencies, 'settingsOf' | 'timers'>,
  stored: readonly StoredTopic[]
): Promise<readonly DelayingQueue[]> {
  const pace = pacer(deps.timers)
  const queues: DelayingQueue[] = []
  for (const { group, isIdle = false, isUnsubscribed = false, records, topicId } of stored) {
    const states = await pace(records, stateOf, (record) => 1 + (record?.state.length ?? 0) / STATE_BYTES_PER_ITEM)
    // A state that cannot be decoded may be a worker's.
    const isWorkerQueue =
      areUnclaimed(records) ||
      records.some(
        (record, at) =>
          record?.isForWorkers === true || (states[at] ? states[at].isWorkerQueue : (record?.state.length ?? 0) > 0)
      )
    const { isDelayEnabled, isHoldEnabled } = deps.settingsOf(group, isWorkerQueue)
    if (!isWorkerQueue && !isDelayEnabled && !isHoldEnabled) continue
    const positions = states.map((state = stateStartingAt(0)) => ({
      firstOffset: startOffsetOf(state),
      endOffset: state.endOffset,
      leaderEpoch: state.leaderEpoch
    }))
    const partitions = [...states.keys()].filter((partition) => states[partition] !== undefined)
    const hasMoved = records.some((record) => record?.hasMoved === true)
    queues.push({
      group,
      topicId,
      partitions,
      positions,
      letters: [],
      isHoldEnabled: isHoldEnabled && group !== DELETED_QUEUES,
      isIdle,
      isUnsubscribed,
      hasMoved
    })
  }
  return queues
}
