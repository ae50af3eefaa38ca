// Serves Replica.ListMirroredOffsets, with which a mirror's manager reads this cluster's side of a comparison of groups.

import { valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Timers } from '../../../../src/lib/ports.ts'
import type { ListMirroredOffsetsRequest, ListMirroredOffsetsResponse } from '../../../../src/lib/rpc/messages.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'

const ITEMS_MAX = 200_000

interface Dependencies {
  readonly groups: GroupCoordinator
  readonly replicas: Pick<ReplicaManager, 'partition'>
  readonly timers: Timers
  image(): MetadataImage
}

/** Rejects with a WeirError unless the list is complete. */
export async function listMirroredOffsets(
  deps: Dependencies,
  { mirror, offsetsPartitions }: ListMirroredOffsetsRequest
): Promise<ListMirroredOffsetsResponse> {
  const offsetsId = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.id ?? ''
  const missing = offsetsPartitions.find((index) => deps.replicas.partition(offsetsId, index)?.leader === undefined)
  if (missing !== undefined) throw weirError('NOT_COORDINATOR', `this broker does not lead ${OFFSETS_TOPIC}-${missing}`)
  const describers = valueOf(deps.groups.describeMirrored(mirror))
  const groups = (await pacer(deps.timers)(describers, (describe) => valueOf(describe()))).flat()
  const items = groups.reduce((sum, { offsets }) => sum + 1 + offsets.length, 0)
  if (items > ITEMS_MAX) {
    throw weirError('MESSAGE_TOO_LARGE', `a coordinator has ${items} positions to compare, the limit is ${ITEMS_MAX}`)
  }
  return { groups }
}
