// Thousands of consumer groups, made and watched over Kafka's protocol, so that Kafka can be measured as well.

import { setTimeout as sleep } from 'node:timers/promises'

import { partitionOfId } from '../../broker/coordinator/partition-of-id.ts'
import { findCoordinator, offsetCommit, offsetFetch } from '../../src/kafka/messages/group-messages.ts'
import { KafkaClient } from '../support/kafka-client.ts'

/** Of `__consumer_offsets`, by default. */
export const OFFSETS_PARTITIONS = 50
/** Connections to each broker. Each sends one request after the other. */
const CONNECTIONS = 100
const MAKE_MAX_MS = 300_000
const TAKE_OVER_MAX_MS = 60_000
const POLL_MS = 5

/** Makes a group that has committed offset 1 in partition 0 of a topic. False: its coordinator has changed. */
export type MakeGroup = (coordinator: KafkaClient, groupId: string) => Promise<boolean>

/** Group ids by the address of the broker that coordinates them. */
type ByCoordinator = ReadonlyMap<string, readonly string[]>

export class ManyGroups {
  readonly groupIds: readonly string[]
  readonly #bootstrap: string
  readonly #clients: KafkaClient[] = []

  /** The groups from number `first` on. */
  constructor(bootstrap: string, count: number, first = 0) {
    this.#bootstrap = bootstrap
    this.groupIds = Array.from({ length: count }, (_, index) => `group-${first + index}`)
  }

  /** Resolves with the seconds that it took. The connections stay open, since members may end with them. */
  async make(makeGroup: MakeGroup): Promise<number> {
    const beganMs = performance.now()
    for (let left = this.groupIds; left.length > 0; ) {
      left = await this.#makeSome(await this.coordinators(left), makeGroup, beganMs + MAKE_MAX_MS)
      if (left.length > 0 && performance.now() - beganMs > MAKE_MAX_MS) {
        const made = this.groupIds.length - left.length
        throw new Error(`${made} of ${this.groupIds.length} groups were made within ${MAKE_MAX_MS / 1000} s`)
      }
    }
    return (performance.now() - beganMs) / 1000
  }

  /** Resolves with the groups that are not made, since another broker coordinates them by now, or for lack of time. */
  async #makeSome(groups: ByCoordinator, makeGroup: MakeGroup, deadlineMs: number): Promise<readonly string[]> {
    const left: string[] = []
    await Promise.all(
      [...groups].flatMap(([address, groupIds]) =>
        Array.from({ length: CONNECTIONS }, async (_, connection) => {
          const client = await KafkaClient.connect(address)
          this.#clients.push(client)
          for (let index = connection; index < groupIds.length; index += CONNECTIONS) {
            const isMade = performance.now() < deadlineMs && (await makeGroup(client, groupIds[index]!))
            if (!isMade) left.push(groupIds[index]!)
          }
        })
      )
    )
    return left
  }

  /** Resolves when all groups have a coordinator. The first request makes the topic of committed offsets. */
  async coordinators(groupIds = this.groupIds): Promise<ByCoordinator> {
    const client = await KafkaClient.connect(this.#bootstrap)
    const deadlineMs = performance.now() + TAKE_OVER_MAX_MS
    try {
      for (;;) {
        const found = await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [...groupIds] })
        const missing = found.coordinators.filter(({ errorCode }) => errorCode !== 0).length
        if (missing === 0) {
          const groups = new Map<string, string[]>()
          for (const { host, key, port } of found.coordinators) {
            const address = `${host}:${port}`
            const own = groups.get(address)
            if (own === undefined) groups.set(address, [key])
            else own.push(key)
          }
          return groups
        }
        if (performance.now() > deadlineMs) throw new Error(`${missing} groups have no coordinator`)
        await sleep(POLL_MS)
      }
    } finally {
      client.close()
    }
  }

  close(): void {
    for (const client of this.#clients) client.close()
  }
}

/** Commits offset 1 in the first `partitions` partitions of `topic`. A group without members has epoch -1. */
export async function commitFirst(
  coordinator: KafkaClient,
  of: {
    readonly groupId: string
    readonly topic: string
    readonly partitions: number
    readonly memberId: string
    readonly epoch: number
  }
): Promise<boolean> {
  const partitions = Array.from({ length: of.partitions }, (_, partitionIndex) => ({
    partitionIndex,
    committedOffset: 1,
    committedMetadata: ''
  }))
  const { topics } = await coordinator.send(offsetCommit, 9, {
    groupId: of.groupId,
    memberId: of.memberId,
    generationIdOrMemberEpoch: of.epoch,
    topics: [{ name: of.topic, partitions }]
  })
  return topics[0]!.partitions.every(({ errorCode }) => errorCode === 0)
}

/**
 * Milliseconds from the kill of the coordinator of `groupIds` until the `others` give the committed offsets of all.
 * `kill` ends it at once.
 */
export async function takenOverMs(
  of: { readonly groupIds: readonly string[]; readonly topic: string; readonly others: readonly string[] },
  kill: () => void
): Promise<number> {
  // One of each partition tells for all.
  let left = [...new Map(of.groupIds.map((groupId) => [partitionOfId(groupId, OFFSETS_PARTITIONS), groupId])).values()]
  const clients = await Promise.all(of.others.map((address) => KafkaClient.connect(address)))
  const beganMs = performance.now()
  kill()
  try {
    for (;;) {
      const served = new Set((await Promise.all(clients.map((client) => answeredBy(client, of.topic, left)))).flat())
      left = left.filter((groupId) => !served.has(groupId))
      const tookMs = performance.now() - beganMs
      if (left.length === 0) return tookMs
      if (tookMs > TAKE_OVER_MAX_MS) throw new Error(`${left.length} groups have no coordinator`)
      await sleep(POLL_MS)
    }
  } finally {
    for (const client of clients) client.close()
  }
}

/** Those of `groupIds` whose offsets this broker gives. */
async function answeredBy(client: KafkaClient, topic: string, groupIds: readonly string[]): Promise<readonly string[]> {
  const asked = groupIds.map((groupId) => ({ groupId, topics: [{ name: topic, partitionIndexes: [0] }] }))
  const { groups } = await client.send(offsetFetch, 8, { groups: asked, requireStable: false })
  const hasOffset = ({ errorCode, topics }: (typeof groups)[number]) =>
    errorCode === 0 && topics[0]?.partitions[0]?.committedOffset === 1
  return groups.filter(hasOffset).map(({ groupId }) => groupId)
}
