// The Admin RPCs that reassign partitions and decommission brokers.

import { OPEN_ACCESS } from '../../src/access/authorizer.ts'
import { weirError } from '../../src/base/error-code.ts'
import type { MetadataImage, TopicImage } from '../../src/metadata/image.ts'
import { queuedMoveOf } from '../../src/metadata/move-queue.ts'
import { isReassigning, reassignedLists } from '../../src/metadata/reassignment.ts'
import type { Handler, Random } from '../../src/ports.ts'
import type { MoveListing } from '../../src/rpc/messages.ts'
import { statusOf } from '../../src/rpc/status-codec.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { Forwarder } from './forwarder.ts'
import { resolveTopics } from './resolve-topics.ts'

/**
 * The maximum number of partitions in one request. A request of this size can hold a cluster-wide plan and still fits
 * in one Raft entry.
 */
const MOVES_MAX = 10_000

export interface ReassignmentServiceDependencies {
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  readonly random: Random
}

export function reassignmentService({
  controller,
  forwarder,
  random
}: ReassignmentServiceDependencies): readonly Handler[] {
  return [
    forwarder.idempotent(methods.admin.movePartitions, async ({ partitions: moves, requestId, queue }) => {
      if (moves.length > MOVES_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `the request has ${moves.length} partitions, the limit is ${MOVES_MAX}`,
          'split it into smaller requests'
        )
      }
      const results = await controller.submit({ kind: 'movePartitions', moves, queue: queue === true }, requestId)
      return {
        partitions: results.map(({ topic, partition, fault: error }) => ({
          topic,
          partition,
          status: statusOf(error)
        }))
      }
    }),
    forwarder.active(methods.admin.listMoves, async ({ topics }, { principal }) => {
      const image = await controller.read()
      // Permission to describe the cluster covers all reassignments, so topics are not authorized individually.
      return { moves: resolveTopics(OPEN_ACCESS, principal, image, topics).flatMap((topic) => movesOf(image, topic)) }
    }),
    forwarder.idempotent(methods.admin.decommissionBroker, ({ id, requestId }) =>
      controller.submit({ kind: 'decommissionBroker', brokerId: id, seed: random.uint32() }, requestId)
    )
  ]
}

function movesOf(image: MetadataImage, { id, name, partitions }: TopicImage): MoveListing[] {
  return partitions.flatMap((state, partition) => {
    const queued = queuedMoveOf(image, id, partition)
    if (queued === undefined && !isReassigning(state)) return []
    const { replicas, adding, removing } = queued === undefined ? state : reassignedLists(state, queued.replicas)
    return { topic: name, partition, replicas, adding, removing, isr: state.isr, ...(queued && { queued: true }) }
  })
}
