// The Kafka consumers of a swarm simulation. One client reads whole partitions, one is denied all access by an ACL, and
// the rest are group members that use the classic or the consumer protocol.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { offsetCommit, offsetFetch } from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { GroupHistory } from '../checkers/group-history.ts'
import { revivedKey, type ReadRecord, type ReaderChecker } from '../checkers/reader-checker.ts'
import { CoordinatorClient, expectOk, KafkaResponseError } from '../group-coordinator-client.ts'
import { ClassicMembership, ConsumerMembership, type Membership } from '../group-memberships.ts'
import { KafkaConnections } from './kafka-connections.ts'
import { KafkaFetcher } from './kafka-fetcher.ts'
import { produceBatch } from './kafka-writers.ts'
import { OUTSIDER } from './records.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const WHOLE_READING = { isolation: 'read_committed', delivery: 'exactly-once' } as const
const FETCHES_MAX = 30
const NOT_A_MEMBER: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])

/**
 * Repeatedly reads a random partition from the beginning, because compaction and retention affect the oldest records.
 */
export function rereadPartitions(swarm: Swarm): Promise<void> {
  const connections = new KafkaConnections(swarm, 'rereader')
  return swarm.repeat('rereader', 1_200, async (random) => {
    const reading = swarm.reading('rereader', WHOLE_READING)
    const log = swarm.pickLog(random)
    const fetcher = new KafkaFetcher(swarm, connections, { log, reading, random })
    for (let fetches = 0; fetches < FETCHES_MAX && !fetcher.isAtEnd; fetches++) {
      await fetcher.fetch().catch(swarm.note)
      if (!swarm.isRunning) return
    }
  })
}

/**
 * Reads every replica. The cluster must be idle. Returns a description of the first replica that is unreadable or still
 * contains a deleted key.
 */
export async function readReplicas(
  swarm: Swarm,
  connections: KafkaConnections,
  logs = swarm.recorder.liveLogs
): Promise<string | undefined> {
  const random = swarm.plan.script.randomFor('last reader')
  for (const log of logs) {
    for (const brokerId of swarm.stateOf(log)!.replicas) {
      const name = `${swarm.cluster.prefix}b${brokerId}`
      const reading = swarm.reading(`the reader of ${name}`, WHOLE_READING)
      const fetcher = new KafkaFetcher(swarm, connections, { log, reading, random, brokerId })
      const records: ReadRecord[] = []
      for (let fetches = 0; !fetcher.isAtEnd && fetches <= log.endOffset + FETCHES_MAX; fetches++) {
        // Replicas apply retention independently, and ListOffsets returns only the leader's log start offset.
        const replica = swarm.cluster
          .node(name)
          .broker?.replicas.partition(log.identity.topicId, log.identity.partition)
        fetcher.position = Math.max(fetcher.position ?? 0, replica?.log.logStartOffset ?? 0)
        await fetcher.fetch().then((read) => records.push(...read), swarm.note)
      }
      const problem =
        (fetcher.position ?? 0) < log.endOffset
          ? `${log.name} is readable only up to ${fetcher.position} of ${log.endOffset}`
          : revivedKey(log, records)
      if (problem !== undefined) return `on ${name} ${problem}`
    }
  }
  return undefined
}

/**
 * Runs a client that is denied all access by an ACL. The client tries to produce and to fetch from random replicas, and
 * the simulation fails if any request succeeds.
 */
export function runDeniedClient(swarm: Swarm): Promise<void> {
  const connections = new KafkaConnections(swarm, OUTSIDER)
  return swarm.repeat(OUTSIDER, 1_500, async (random) => {
    const log = swarm.pickLog(random)
    const brokerId = pick(random, swarm.stateOf(log)!.replicas)
    const reading = swarm.reading(OUTSIDER, WHOLE_READING)
    try {
      if (random.below(2) === 0) await produceBatch(swarm, connections, { writer: OUTSIDER, log, random })
      else {
        const offset = log.startOffset
        const fetcher = new KafkaFetcher(swarm, connections, { log, reading, random, brokerId, offset })
        if ((await fetcher.fetch()).length === 0) return
      }
      swarm.fail(`W7: a client that an ACL denies has accessed ${log.name}`)
    } catch (error) {
      if (!(error instanceof KafkaResponseError) || error.code !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) throw error
      swarm.used('ACLs', log.identity.topic)
    }
  })
}

interface SwarmGroup {
  readonly groupId: string
  readonly protocol: 'classic' | 'consumer'
  readonly history: GroupHistory
  readonly reading: ReaderChecker
}

/** The member's position after one fetch, and whether the fetch returned records. */
interface FetchProgress {
  readonly log: CommittedLog
  readonly position: number
  readonly positionEpoch: number
  readonly hasRead: boolean
}

/** Runs two group members that consume all topics and commit their offsets. */
export async function runKafkaGroup(swarm: Swarm, groupId: SwarmGroup['protocol']): Promise<void> {
  const history = new GroupHistory((rule, what) => swarm.world.fail('group', `${rule}: ${what}`))
  const reading = swarm.reading(`group ${groupId}`, { isolation: 'read_committed', delivery: 'at-least-once' })
  swarm.goals.set(groupId, () => reading.unread(swarm.topics))
  const group = { groupId, protocol: groupId, history, reading }
  await Promise.all([1, 2].map((number) => new SwarmMember(swarm, `${groupId}${number}`, group).run()))
}

/** Identifies a partition in a group's history. A re-created topic has other owners and offsets. */
function keyOf({ identity, name }: CommittedLog): string {
  return `${name} of ${identity.topicId}`
}

export class SwarmMember {
  readonly #swarm: Swarm
  readonly #name: string
  readonly #group: SwarmGroup
  readonly #random: Random
  readonly #coordinator: CoordinatorClient
  readonly #connections: KafkaConnections
  readonly #membership: Membership
  readonly #fetchers = new Map<CommittedLog, KafkaFetcher>()
  /** The partitions that existed when the member joined. The member rejoins when they change. */
  #logs: readonly CommittedLog[] = []

  constructor(swarm: Swarm, name: string, group: SwarmGroup) {
    this.#swarm = swarm
    this.#name = name
    this.#group = group
    this.#random = swarm.plan.script.randomFor(name)
    this.#coordinator = new CoordinatorClient(swarm.cluster, name, group.groupId, () => this.#random)
    this.#connections = new KafkaConnections(swarm, name, 1_000)
    const partitions = () => this.#logs.map(({ identity }) => identity)
    const deps = {
      ...group,
      coordinator: this.#coordinator,
      get partitions() {
        return partitions()
      },
      image: () => swarm.cluster.image!,
      nameOf: (topicId: string, partition: number) => keyOf(swarm.recorder.logOf({ topicId, partition })!)
    }
    let ids = 0
    this.#membership =
      group.protocol === 'classic'
        ? new ClassicMembership(deps)
        : new ConsumerMembership(deps, () => `${name}-${++ids}`)
  }

  async run(): Promise<void> {
    while (!this.#swarm.isStopping) {
      try {
        await this.#consume()
      } catch (error) {
        this.#swarm.note(error)
        if (!(error instanceof KafkaResponseError)) this.#coordinator.disconnect()
        else if (NOT_A_MEMBER.has(error.code)) this.#membership.forget()
        else this.#coordinator.disconnectIfMoved(error)
      }
      await this.#swarm.world.sleep(200)
    }
  }

  get #isMetadataCurrent(): boolean {
    const { liveLogs } = this.#swarm.recorder
    return liveLogs.length === this.#logs.length && liveLogs.every((log) => this.#logs.includes(log))
  }

  async #consume(): Promise<void> {
    const swarm = this.#swarm
    if (!this.#isMetadataCurrent && this.#membership.memberId !== '') await this.#membership.leave()
    this.#logs = swarm.recorder.liveLogs
    this.#fetchers.clear()
    let owned = await this.#membership.join()
    // The classic protocol has no topic ids. It assigns each name once per generation, even if topics are re-created.
    const isOwned = (log: CommittedLog) => owned.includes(this.#group.protocol === 'classic' ? log.name : keyOf(log))
    while (!swarm.isStopping && this.#isMetadataCurrent) {
      for (const log of this.#fetchers.keys()) if (!isOwned(log)) this.#fetchers.delete(log)
      const pause = swarm.world.sleep(500)
      const hasMoved = await this.#readAll(this.#logs.filter(isOwned))
      // A fetch returns at most one segment, so a member that kept pausing could not catch up with a long backlog.
      if (swarm.isRunning || !hasMoved) await pause
      if (swarm.isRunning && this.#random.below(30) === 0) {
        this.#coordinator.crash()
        return this.#membership.forget()
      }
      if (this.#isMetadataCurrent) owned = await this.#membership.heartbeat()
    }
  }

  /** Fetches once from each partition, and commits. Returns true if a position has moved. */
  async #readAll(logs: readonly CommittedLog[]): Promise<boolean> {
    for (const log of logs) if (!this.#fetchers.has(log)) this.#fetchers.set(log, await this.#resume(log))
    const moved = await Promise.all(
      [...this.#fetchers].map(async ([log, fetcher]) => {
        const before = fetcher.position
        const read = await fetcher.fetch().catch(this.#swarm.note)
        const { position, positionEpoch } = fetcher
        return position === undefined || position === before
          ? []
          : [{ log, position, positionEpoch, hasRead: (read?.length ?? 0) > 0 }]
      })
    )
    await this.#commit(moved.flat())
    return moved.flat().length > 0
  }

  async #resume(log: CommittedLog): Promise<KafkaFetcher> {
    const { groupId, history, reading } = this.#group
    const { partition, topicId } = log.identity
    const fetched = history.fetching(this.#name)
    const {
      groups: [group]
    } = await this.#coordinator.send(offsetFetch, {
      groups: [{ groupId, memberId: null, topics: [{ topicId, partitionIndexes: [partition] }] }],
      requireStable: true
    })
    expectOk(group!)
    const found = group!.topics[0]!.partitions[0]!
    expectOk(found)
    if (!log.isDeleted) fetched(new Map([[keyOf(log), found.committedOffset]]))
    this.#swarm.plan.script.trace(`${this.#name} resumes`, `${log.name}@${found.committedOffset}`)
    return new KafkaFetcher(this.#swarm, this.#connections, {
      log,
      reading,
      random: this.#random,
      offset: found.committedOffset < 0 ? undefined : found.committedOffset,
      offsetEpoch: found.committedLeaderEpoch
    })
  }

  async #commit(progress: readonly FetchProgress[]): Promise<void> {
    if (progress.length === 0) return
    const { groupId, history, protocol } = this.#group
    const { epoch, memberId } = this.#membership
    const offsets = progress.map(({ log, ...read }) => ({ ...log.identity, ...read }))
    const acknowledge = history.committing(
      memberId,
      protocol === 'classic' ? epoch : undefined,
      new Map(progress.map(({ log, position }) => [keyOf(log), position]))
    )
    const { topics } = await this.#coordinator.send(offsetCommit, {
      groupId,
      generationIdOrMemberEpoch: epoch,
      memberId,
      groupInstanceId: null,
      topics: [...new Set(offsets.map(({ topicId }) => topicId))].map((topicId) => ({
        topicId,
        partitions: offsets
          .filter((one) => one.topicId === topicId)
          .map(({ partition, position, positionEpoch }) => ({
            partitionIndex: partition,
            committedOffset: position,
            committedLeaderEpoch: positionEpoch,
            committedMetadata: null
          }))
      }))
    })
    for (const { partitions } of topics) for (const result of partitions) expectOk(result)
    acknowledge()
    for (const { hasRead, log } of progress) if (hasRead) this.#swarm.used(`${protocol} group`, log.identity.topic)
  }
}
