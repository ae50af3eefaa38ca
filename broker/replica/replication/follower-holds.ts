// Makes a follower remove only what its leader has removed, so that its own clock and settings cannot cost a record.
// It adopts the leader's log start offset through replication, and asks the leader before each compaction.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { eligibleOf } from '../../../src/lib/metadata/image.ts'
import type { AllowCompactionRequest, AllowCompactionResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import type { Cleanup, Hold } from '../../log/cleanup/hold.ts'
import type { HoldSource, HostedLog } from '../../log/hosted-log.ts'
import type { Partition } from '../partition.ts'
import type { ReplicaManager } from '../replica-manager.ts'

export interface FollowerHoldsDependencies {
  readonly brokerId: number
  readonly replicas: Pick<ReplicaManager, 'partition'>
  readonly brokerCalls: Pick<BrokerCalls, 'callLeader'>
  isDisconnected(brokerId: number): boolean
}

export const AWAITS_LEADER: Hold = { kind: 'leader', name: '', offset: 0, blocks: ['logStart'] }
const AWAITS_LEADER_OR_FULL_DISK: Hold = { ...AWAITS_LEADER, yields: true }
const AWAITS_COMPACTION: Hold = { ...AWAITS_LEADER, blocks: ['compaction'], purgeLimit: 0 }
const CALLER = { principal: NODE, timeoutMs: 2_000 }

export class FollowerHolds implements HoldSource {
  readonly #deps: FollowerHoldsDependencies
  /** How far the leader of each followed partition has compacted. */
  readonly #compacted = new WeakMap<Partition, { readonly leaderEpoch: number; readonly hold: Hold }>()

  constructor(deps: FollowerHoldsDependencies) {
    this.#deps = deps
  }

  holds({ partition, topicId }: HostedLog): readonly Hold[] {
    const replica = this.#deps.replicas.partition(topicId, partition)
    if (replica === undefined) return [AWAITS_LEADER, AWAITS_COMPACTION]
    if (replica.leader !== undefined) return []
    const compacted = this.#compacted.get(replica)
    return [
      this.#mayFreeDisk(replica) ? AWAITS_LEADER_OR_FULL_DISK : AWAITS_LEADER,
      compacted?.leaderEpoch === replica.leaderEpoch ? compacted.hold : AWAITS_COMPACTION
    ]
  }

  /**
   * True if no leader can free the replica's disk, and no other replica would adopt its log start offset. A leader
   * checks that offset before the replica rejoins the ISR.
   */
  #mayFreeDisk({ image }: Partition): boolean {
    const { brokerId } = this.#deps
    if (image.replicas.length === 1) return true
    if (image.isr.includes(brokerId) || eligibleOf(image).includes(brokerId)) return false
    return image.leader === -1 || this.#deps.isDisconnected(image.leader)
  }

  async refresh({ partition, topic, topicId, log }: HostedLog, cleanup: Cleanup): Promise<void> {
    const replica = this.#deps.replicas.partition(topicId, partition)
    if (cleanup !== 'compaction' || replica === undefined || replica.leader !== undefined) return
    const { leaderEpoch } = replica
    const request = { topic, topicId, partition, endOffset: log.logEndOffset }
    try {
      const allowed = await this.#deps.brokerCalls.callLeader(methods.replica.allowCompaction, request, CALLER)
      const purgeLimit = Math.max(allowed.purgedOffset ?? Infinity, 0)
      const hold = { ...AWAITS_COMPACTION, offset: allowed.endOffset, purgeLimit }
      this.#compacted.set(replica, { leaderEpoch, hold })
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
    }
  }
}

/** Tells a follower how far its leader has compacted and purged. */
export function allowCompaction(
  replica: Partition | undefined,
  { endOffset }: AllowCompactionRequest
): AllowCompactionResponse {
  if (replica?.leader === undefined || !replica.log.retention.isCompacted) return { endOffset: 0, purgedOffset: 0 }
  const { cleanedOffset, purgedOffset } = replica.log.compaction
  return { endOffset: Math.min(endOffset, cleanedOffset), purgedOffset }
}
