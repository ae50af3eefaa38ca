// Tracks a group's rebalances by observing its members' requests, so that they are counted the same way for every
// client and broker.

import type { RequestHeader } from '../../../../src/lib/kafka/api.ts'
import {
  consumerGroupHeartbeat,
  heartbeat,
  joinGroup,
  syncGroup
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { decodeRequest } from '../../../support/kafka-filter.ts'

const JOINING = 0

export class GroupWatcher {
  /** The latest generation or member epoch, by member id. */
  readonly #members = new Map<string, number>()
  readonly #generations = new Set<number>()

  /** The number of distinct generations (member epochs in the consumer protocol) seen across all members. */
  get generations(): number {
    return this.#generations.size
  }

  /** True if at least `members` members are in the latest generation. */
  isStable(members: number): boolean {
    const latest = Math.max(...this.#generations)
    return [...this.#members.values()].filter((generation) => generation === latest).length >= members
  }

  /** Called after a fault, so that the group is not considered stable until each member has sent another heartbeat. */
  forgetMembers(): void {
    this.#members.clear()
  }

  observe({ apiKey }: RequestHeader, frame: Buffer): void {
    if (apiKey === joinGroup.key) this.#note(decodeRequest(joinGroup, frame).memberId, JOINING)
    // A member is marked as stable by its next heartbeat rather than by SyncGroup, because a cooperative member may
    // rejoin immediately after SyncGroup.
    else if (apiKey === syncGroup.key) this.#generations.add(decodeRequest(syncGroup, frame).generationId)
    else if (apiKey === heartbeat.key) {
      const { memberId, generationId } = decodeRequest(heartbeat, frame)
      this.#note(memberId, generationId)
    } else if (apiKey === consumerGroupHeartbeat.key) {
      const { memberId, memberEpoch } = decodeRequest(consumerGroupHeartbeat, frame)
      this.#note(memberId, memberEpoch)
    }
  }

  #note(memberId: string, generation: number): void {
    this.#members.set(memberId, generation)
    if (generation > JOINING) this.#generations.add(generation)
  }
}
