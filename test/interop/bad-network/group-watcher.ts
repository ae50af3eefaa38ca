// Follows a group's rebalances in its members' requests, so that they are counted alike for every client and broker.

import type { RequestHeader } from '../../../src/kafka/api.ts'
import { consumerGroupHeartbeat, heartbeat, joinGroup, syncGroup } from '../../../src/kafka/messages/group-messages.ts'
import { decodeRequest } from '../../support/kafka-filter.ts'

const JOINING = 0

export class GroupWatcher {
  /** The latest generation or member epoch, by member id. */
  readonly #members = new Map<string, number>()
  readonly #generations = new Set<number>()

  /** The number of generations, or epochs in the new protocol, that a member has reached. */
  get generations(): number {
    return this.#generations.size
  }

  /** Whether this many members are in the latest generation. */
  isStable(members: number): boolean {
    const latest = Math.max(...this.#generations)
    return [...this.#members.values()].filter((generation) => generation === latest).length >= members
  }

  /** After a fault, the group is not stable until each member has sent another heartbeat. */
  forgetMembers(): void {
    this.#members.clear()
  }

  observe({ apiKey }: RequestHeader, frame: Buffer): void {
    if (apiKey === joinGroup.key) this.#note(decodeRequest(joinGroup, frame).memberId, JOINING)
    // A member has not settled before its next heartbeat: a cooperative one may rejoin at once.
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
