// Creates and monitors thousands of consumer groups. It uses the Kafka protocol, so it can measure Kafka as well as
// Weir.

import { setTimeout as sleep } from 'node:timers/promises'

import { partitionOfId } from '../../../src/lib/metadata/partition-of-id.ts'
import { findCoordinator, offsetCommit, offsetFetch } from '../../../src/lib/kafka/messages/group-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'

/** The default number of partitions of `__consumer_offsets`. */
export const OFFSETS_PARTITIONS = 50
/** The number of connections to each broker. Each connection has one request in flight at a time. */
const CONNECTIONS = 100
const CREATE_TIMEOUT_MS = 300_000
const FAILOVER_TIMEOUT_MS = 60_000
const POLL_MS = 5

/**
 * Creates a group and commits offset 1 for partition 0 of a topic. Returns false if `coordinator` is no longer the
 * coordinator for this group id.
 */
export type CreateGroup = (coordinator: KafkaClient, groupId: string) => Promise<boolean>

/** The group ids, keyed by the address of their coordinator. */
type ByCoordinator = ReadonlyMap<string, readonly string[]>

export class ManyGroups {
  readonly groupIds: readonly string[]
  readonly #bootstrap: string
  readonly #clients: KafkaClient[] = []

  /** Defines `count` groups, numbered from `first`. */
  constructor(bootstrap: string, count: number, first = 0) {
    this.#bootstrap = bootstrap
    this.groupIds = Array.from({ length: count }, (_, index) => `group-${first + index}`)
  }

  /**
   * Creates the groups and returns the elapsed seconds. Connections stay open, because closing them may remove members.
   */
  async create(createGroup: CreateGroup): Promise<number> {
    const beganMs = performance.now()
    for (let left = this.groupIds; left.length > 0;) {
      left = await this.#createSome(await this.coordinators(left), createGroup, beganMs + CREATE_TIMEOUT_MS)
      if (left.length > 0 && performance.now() - beganMs > CREATE_TIMEOUT_MS) {
        const created = this.groupIds.length - left.length
        throw new Error(
          `only ${created} of ${this.groupIds.length} groups were created within ${CREATE_TIMEOUT_MS / 1000} s`
        )
      }
    }
    return (performance.now() - beganMs) / 1000
  }

  /**
   * Tries once to create each group. Returns the groups that were not created, either because their coordinator moved
   * or because the deadline passed.
   */
  async #createSome(groups: ByCoordinator, createGroup: CreateGroup, deadlineMs: number): Promise<readonly string[]> {
    const left: string[] = []
    await Promise.all(
      [...groups].flatMap(([address, groupIds]) =>
        Array.from({ length: CONNECTIONS }, async (_, connection) => {
          const client = await KafkaClient.connect(address)
          this.#clients.push(client)
          for (let index = connection; index < groupIds.length; index += CONNECTIONS) {
            const isCreated = performance.now() < deadlineMs && (await createGroup(client, groupIds[index]!))
            if (!isCreated) left.push(groupIds[index]!)
          }
        })
      )
    )
    return left
  }

  /** Waits until all groups have a coordinator. The first request creates `__consumer_offsets`. */
  async coordinators(groupIds = this.groupIds): Promise<ByCoordinator> {
    const client = await KafkaClient.connect(this.#bootstrap)
    const deadlineMs = performance.now() + FAILOVER_TIMEOUT_MS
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

/** Commits offset 1 for partitions 0 to `partitions - 1` of `topic`. Use epoch -1 for a group without members. */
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
 * Measures the failover time of the groups in `groupIds`, in ms. `kill` must kill their coordinator immediately. The
 * failover is complete when the brokers in `others` serve the committed offsets of all these groups.
 */
export async function measureFailoverMs(
  of: { readonly groupIds: readonly string[]; readonly topic: string; readonly others: readonly string[] },
  kill: () => void
): Promise<number> {
  // All groups in the same `__consumer_offsets` partition fail over together, so it is enough to poll one of them.
  let left = [...new Map(of.groupIds.map((groupId) => [partitionOfId(groupId, OFFSETS_PARTITIONS), groupId])).values()]
  const clients = await Promise.all(of.others.map((address) => KafkaClient.connect(address)))
  const beganMs = performance.now()
  kill()
  try {
    for (;;) {
      const served = new Set(
        (await Promise.all(clients.map((client) => groupsServedBy(client, of.topic, left)))).flat()
      )
      left = left.filter((groupId) => !served.has(groupId))
      const tookMs = performance.now() - beganMs
      if (left.length === 0) return tookMs
      if (tookMs > FAILOVER_TIMEOUT_MS) throw new Error(`${left.length} groups have no coordinator`)
      await sleep(POLL_MS)
    }
  } finally {
    for (const client of clients) client.close()
  }
}

/** Returns the groups in `groupIds` whose committed offsets this broker serves. */
async function groupsServedBy(
  client: KafkaClient,
  topic: string,
  groupIds: readonly string[]
): Promise<readonly string[]> {
  const requested = groupIds.map((groupId) => ({ groupId, topics: [{ name: topic, partitionIndexes: [0] }] }))
  const { groups } = await client.send(offsetFetch, 8, { groups: requested, requireStable: false })
  const hasOffset = ({ errorCode, topics }: (typeof groups)[number]) =>
    errorCode === 0 && topics[0]?.partitions[0]?.committedOffset === 1
  return groups.filter(hasOffset).map(({ groupId }) => groupId)
}
