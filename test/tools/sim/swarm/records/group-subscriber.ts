// A Subscribe client in a group. It acknowledges whole responses or parts of them, and may discard what it holds when
// partitions are revoked. A record counts as read only when it is acknowledged, so the group must receive all others
// again.

import type { ReaderChecker } from '../../checkers/reader-checker.ts'
import type { GroupCommits } from '../../checkers/subscription-history.ts'
import { pick } from '../swarm-plan.ts'
import { Subscription, type Received } from './subscription.ts'
import type { ThinClient } from './thin-client.ts'

interface ThinGroup {
  readonly groupId: string
  readonly reading: ReaderChecker
  readonly commits: GroupCommits
}

export async function runGroupSubscriber(client: ThinClient, group: ThinGroup): Promise<void> {
  let memberId: string | undefined
  while (!client.swarm.isStopping) {
    const stream = new GroupStream(client, group, client.isOnceIn(4) ? undefined : memberId)
    memberId = (await stream.run()) ?? memberId
  }
}

class GroupStream {
  readonly #client: ThinClient
  readonly #group: ThinGroup
  readonly #subscription: Subscription
  /** A program of release 0.5 may wait for several responses before it acknowledges any. */
  readonly #responsesPerAck: number
  readonly #acknowledged: Received[] = []
  #pending: Received[] = []
  #check: (response: Received) => void
  #ack = 0

  constructor(client: ThinClient, group: ThinGroup, previousMemberId: string | undefined) {
    this.#client = client
    this.#group = group
    this.#check = group.commits.opening()
    const options = { group: group.groupId, ...(previousMemberId !== undefined && { previousMemberId }) }
    this.#subscription = new Subscription(client, options, (response) => {
      this.#check(response)
      this.#pending.push(response)
    })
    this.#responsesPerAck = this.#subscription.options.paced === undefined ? pick(client.random, [1, 1, 3, 8]) : 1
  }

  /** Resolves with the stream's member id, if it was told one. */
  async run(): Promise<string | undefined> {
    const { random, swarm } = this.#client
    const subscription = this.#subscription
    while (await subscription.wait()) {
      if (!swarm.isRunning || subscription.number >= this.#ack + this.#responsesPerAck) this.#acknowledge()
    }
    if (random.below(2) === 0) this.#acknowledge()
    const isLeaving = random.below(2) === 0
    if (isLeaving) await subscription.leave()
    if (subscription.isOk) {
      if (!isLeaving) swarm.fail('N4: a stream without an end has ended with OK')
      for (const response of this.#acknowledged) this.#group.commits.confirmed(response)
    }
    await subscription.close()
    return subscription.memberId
  }

  #acknowledge(): void {
    const client = this.#client
    const { number, options, revokedBy } = this.#subscription
    if (number === this.#ack) return
    const isDiscarding = revokedBy > this.#ack && client.isOnceIn(2)
    const isPartial = isDiscarding || client.isOnceIn(3)
    const ack = isPartial ? this.#ack + client.random.below((isDiscarding ? revokedBy : number) - this.#ack) : number
    while ((this.#pending[0]?.number ?? Infinity) <= ack) this.#process(this.#pending.shift()!)
    const ackOffset = isPartial && options.paced !== undefined ? this.#processPart(ack + 1) : undefined
    this.#ack = isDiscarding ? revokedBy : ack
    if (isDiscarding) {
      if (this.#pending.length > 0) client.swarm.world.coverage.reached('handover: a member discards records')
      this.#pending = []
      this.#check = this.#group.commits.discarding()
    }
    this.#subscription.send({
      ack,
      ...(ackOffset !== undefined && { ackOffset }),
      ...(isDiscarding && { discard: revokedBy })
    })
  }

  /** Processes some of the records of response `number`, and returns the offset after them. */
  #processPart(number: number): number | undefined {
    const response = this.#pending[0]
    if (response?.number !== number) return undefined
    const records = response.records.slice(0, this.#client.random.below(response.records.length + 1))
    if (records.length === 0) return undefined
    const nextOffset = records.at(-1)!.offset + 1
    this.#process({ ...response, nextOffset, records })
    return nextOffset
  }

  #process(response: Received): void {
    for (const record of response.records) this.#group.reading.see(record)
    this.#group.commits.acknowledged(response)
    this.#acknowledged.push(response)
  }
}
