// Kills a group's coordinator with SIGKILL while offsets are being committed. Another broker must take over quickly,
// and the committed offset must never decrease. Set KILLS=20 to measure the failover time.

import { expect } from 'chai'

import { percentile } from '../../../src/lib/base/percentile.ts'
import { LocalCluster, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { findCoordinator, offsetCommit, offsetFetch } from '../../../src/lib/kafka/messages/group-messages.ts'
import { createTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { pause, until } from '../../support/ledger.ts'

const KILLS = Number(process.env['KILLS'] ?? 3)
/** The longest allowed pause between commits. The limit is generous because the machine may be busy. */
const GAP_MS_MAX = 10_000
const RETRY_MS = 10
const GROUP = 'flights'
const TOPIC = 'positions'

/** Commits increasing offsets one at a time, following the group's coordinator as it moves. */
class Committer {
  readonly #brokers: readonly LocalNode[]
  #client: KafkaClient | undefined
  #next = 1
  #brokerIndex = 0
  #found = -1
  /** The id of the broker that acknowledged the latest commit. */
  coordinator = -1
  /** The latest acknowledged offset. */
  acknowledged = 0
  /** The longest time between two acknowledgments. */
  gapMs = 0
  #lastMs = performance.now()
  #stopped = false
  #running: Promise<void> | undefined

  constructor(brokers: readonly LocalNode[]) {
    this.#brokers = brokers
  }

  start(): void {
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#running
    this.#client?.close()
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        this.#client ??= await this.#find()
        if (this.#client !== undefined && (await this.#commit(this.#client))) continue
      } catch (error) {
        // The connection was lost or refused. Retry with another broker.
        if (!(error instanceof Error)) throw error
      }
      this.#client?.close()
      this.#client = undefined
      await pause(RETRY_MS)
    }
  }

  async #find(): Promise<KafkaClient | undefined> {
    // Rotate through the brokers as real clients do, because one of them may be restarting.
    this.#brokerIndex = (this.#brokerIndex + 1) % this.#brokers.length
    const any = await KafkaClient.connect(this.#brokers[this.#brokerIndex]!.kafka)
    const { coordinators } = await any.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [GROUP] })
    any.close()
    const { errorCode, nodeId, host, port } = coordinators[0]!
    if (errorCode !== 0) return undefined
    this.#found = nodeId
    return KafkaClient.connect(`${host}:${port}`)
  }

  async #commit(client: KafkaClient): Promise<boolean> {
    const offset = this.#next
    const { topics } = await client.send(offsetCommit, 8, {
      groupId: GROUP,
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [
        {
          name: TOPIC,
          partitions: [{ partitionIndex: 0, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: '' }]
        }
      ]
    })
    if (topics[0]!.partitions[0]!.errorCode !== 0) return false
    this.#next++
    this.acknowledged = offset
    this.coordinator = this.#found
    const nowMs = performance.now()
    this.gapMs = Math.max(this.gapMs, nowMs - this.#lastMs)
    this.#lastMs = nowMs
    return true
  }
}

describe('a killed coordinator', function () {
  this.timeout(60_000 + KILLS * 30_000)
  let cluster: LocalCluster

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free', restart: true })
  })
  after(() => cluster.close())

  const fetched = async (broker: LocalNode): Promise<number> => {
    const client = await KafkaClient.connect(broker.kafka)
    try {
      const { groups } = await client.send(offsetFetch, 8, {
        groups: [{ groupId: GROUP, topics: [{ name: TOPIC, partitionIndexes: [0] }] }],
        requireStable: true
      })
      expect(groups[0]).to.include({ groupId: GROUP, errorCode: 0 })
      return groups[0]!.topics[0]!.partitions[0]!.committedOffset
    } finally {
      client.close()
    }
  }

  /** Waits until every replica of every partition is in sync. */
  const recovered = (broker: LocalNode) =>
    until(async () => {
      const client = await KafkaClient.connect(broker.kafka)
      const { topics } = await client.send(metadata, 9, { topics: null })
      client.close()
      const behind = topics.flatMap(({ partitions }) => partitions.filter(({ isrNodes }) => isrNodes.length < 3))
      return behind.length === 0 ? undefined : `${behind.length} partitions are under-replicated`
    }, 30_000)

  it(`is replaced quickly, and the committed offset never decreases (${KILLS} kills)`, async () => {
    const admin = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    await admin.send(createTopics, 5, {
      timeoutMs: 10_000,
      topics: [{ name: TOPIC, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }]
    })
    admin.close()
    const committer = new Committer(cluster.brokers)
    committer.start()
    const gaps: number[] = []
    for (let kill = 0; kill < KILLS; kill++) {
      const before = committer.acknowledged
      await until(async () => (committer.acknowledged > before + 20 ? undefined : 'nothing is committed'), 30_000)
      const victim = committer.coordinator
      await recovered(cluster.brokers[victim - 1]!)
      const last = committer.acknowledged
      committer.gapMs = 0
      cluster.brokers[victim - 1]!.kill('SIGKILL')
      await until(
        async () => (committer.acknowledged > last && committer.coordinator !== victim ? undefined : 'no commit'),
        GAP_MS_MAX
      )
      gaps.push(committer.gapMs)
      const known = committer.acknowledged
      expect(await fetched(cluster.brokers[committer.coordinator - 1]!)).to.be.at.least(known)
    }
    await committer.stop()
    gaps.sort((a, b) => a - b)
    const at = (part: number) => Math.round(percentile(gaps, part))
    console.log(`      commits resumed after p50 ${at(0.5)} ms, p99 ${at(0.99)} ms (${KILLS} kills)`)
    expect(gaps.at(-1)).to.be.below(GAP_MS_MAX)
  })
})
