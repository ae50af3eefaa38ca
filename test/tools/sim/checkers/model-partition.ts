// A model of one partition on three brokers, independent of the production replication code. It generates histories for
// testing the replication and metadata checkers. Its methods preserve all invariants, and tests violate them by
// modifying fields directly.

import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import type { TopicConfig } from '../../../../src/lib/config/keys.ts'
import { EMPTY_IMAGE, type MetadataImage, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { Coverage } from '../coverage.ts'
import { SimFile } from '../sim-file.ts'
import type { BrokerNode, ObservedReplica, ObservedCluster } from './observed-cluster.ts'

const TOPIC = { id: 'T', name: 't' }
const SEGMENT = '00000000000000000000.log'
const BATCH_BYTES = batch(0, 0, 0).length
const MIN_ISR = 2

type Writable<T> = { -readonly [K in keyof T]: T[K] }
type ModelReplica = Omit<Writable<ObservedReplica>, 'leader' | 'log'> & {
  readonly leader: Writable<NonNullable<ObservedReplica['leader']>>
  readonly log: Writable<ObservedReplica['log']>
  /** The log end offset at the start of the current leader epoch. */
  epochStart: number
}

export class ModelBroker implements BrokerNode {
  readonly id: number
  readonly name: string
  readonly dir: string
  readonly disk: Writable<BrokerNode['disk']>
  readonly loggedProblems = new Set<string>()
  readonly file = new SimFile()
  readonly broker: NonNullable<BrokerNode['broker']>
  startCount = 1
  replica: ModelReplica
  /** The offset that each follower has acknowledged in this epoch. Used only on the leader. */
  readonly acked = new Map<number, { readonly id: number; readonly ackOffset: number }>()

  constructor(id: number, image: PartitionImage) {
    this.id = id
    this.name = `b${id}`
    this.dir = `/${this.name}`
    this.disk = {
      isFaulty: false,
      isOnlyJournalFaulty: false,
      hasLostWrites: false,
      wasDamaged: false,
      damagedPaths: new Set(),
      names: () => [SEGMENT],
      peekDurable: () => undefined,
      isNameDurable: () => true,
      peek: (path) => (path === `${this.dir}/${TOPIC.name}-0/${SEGMENT}` ? this.file : undefined)
    }
    this.replica = replicaOf(this, image, 0)
    this.broker = { replicas: { partitions: () => [this.replica] }, metadata: { image: EMPTY_IMAGE } }
  }

  get files(): BrokerNode['files'] {
    return this.disk
  }
  get end(): number {
    return this.file.size / BATCH_BYTES
  }
  bytesOf(offset: number): Uint8Array {
    const bytes = new Uint8Array(BATCH_BYTES)
    this.file.read(bytes, offset * BATCH_BYTES)
    return bytes
  }

  write(bytes: Uint8Array): void {
    this.file.write(bytes, this.file.size)
    this.replica.log.logEndOffset = this.end
  }

  cutTo(end: number): void {
    this.file.truncate(end * BATCH_BYTES)
    const { log } = this.replica
    log.logEndOffset = end
    log.flushedOffset = Math.min(log.flushedOffset, end)
    log.highWatermark = Math.min(log.highWatermark, end)
  }

  flush(): void {
    this.file.endSync(this.file.beginSync())
    this.replica.log.flushedOffset = this.end
  }

  losePower(random: Random): void {
    const before = Array.from({ length: this.end }, (_unset, offset) => this.bytesOf(offset))
    this.file.losePower(random)
    const torn = before.findIndex((bytes, offset) => Buffer.compare(bytes, this.bytesOf(offset)) !== 0)
    this.startCount++
    const {
      image,
      log: { highWatermark }
    } = this.replica
    this.file.truncate((torn < 0 ? before.length : torn) * BATCH_BYTES)
    this.flush()
    this.replica = { ...replicaOf(this, image, Math.min(highWatermark, this.end)), role: 'offline' }
  }
}

export class ModelPartition implements ObservedCluster {
  /** The reported violations, formatted as `checker: message`, oldest first. */
  readonly violations: string[] = []
  readonly world: Writable<ObservedCluster['world']> = {
    coverage: new Coverage(),
    fail: (checker, what) => {
      this.violations.push(`${checker}: ${what}`)
    }
  }
  readonly controllers: ObservedCluster['controllers'] = []
  readonly brokers: readonly [ModelBroker, ModelBroker, ModelBroker]
  image: MetadataImage
  #written = 0

  constructor() {
    const first: PartitionImage = {
      replicas: [1, 2, 3],
      isr: [1, 2, 3],
      leader: 1,
      leaderEpoch: 0,
      partitionEpoch: 0,
      adding: [],
      removing: [],
      leaderRecovering: false
    }
    this.image = imageOf(0, first)
    this.brokers = [new ModelBroker(1, first), new ModelBroker(2, first), new ModelBroker(3, first)]
  }

  get state(): PartitionImage {
    return this.image.topics.get(TOPIC.id)!.partitions[0]!
  }

  /** Commits a change to the partition, as the controller would. */
  commit(change: Partial<PartitionImage>): void {
    const { state } = this
    this.image = imageOf(this.image.offset + 1, { ...state, partitionEpoch: state.partitionEpoch + 1, ...change })
  }

  elect(leader: number, isr: readonly number[] = this.state.isr): void {
    this.commit({ leader, isr, leaderEpoch: this.state.leaderEpoch + 1 })
  }

  /**
   * Expands the ISR in two calls. The first call proposes adding a caught-up follower. The second call commits the
   * proposal, and only that call returns true.
   */
  grow({ id, acked, replica }: ModelBroker): boolean {
    const { state } = this
    if (replica.role !== 'leader' || state.leader !== id || replica.image !== state) return false
    if (replica.leader.proposedIsr !== undefined) {
      this.commit({ isr: replica.leader.proposedIsr })
      return true
    }
    const ready = state.replicas.find(
      (member) =>
        !state.isr.includes(member) &&
        (acked.get(member)?.ackOffset ?? -1) >= Math.max(replica.log.highWatermark, replica.epochStart)
    )
    if (ready !== undefined) replica.leader.proposedIsr = [...state.isr, ready]
    return false
  }

  /** Restarts a broker after a power loss. The broker first leaves the ISR, unless it is the only member. */
  restart(broker: ModelBroker, random: Random): void {
    const { isr, leader } = this.state
    const others = isr.filter((member) => member !== broker.id)
    if (isr.includes(broker.id)) {
      if (others.length === 0) this.elect(-1)
      else if (leader === broker.id) this.elect(others[0]!, others)
      else this.commit({ isr: others })
    }
    broker.losePower(random)
  }

  /** Applies the latest image on a broker. A follower truncates any divergent records. Returns true if it truncated. */
  learn(broker: ModelBroker): boolean {
    const { state } = this
    const { replica } = broker
    const isNew = state.leaderEpoch !== replica.leaderEpoch
    const role = state.leader === broker.id ? 'leader' : 'follower'
    Object.assign(replica, { image: state, leaderEpoch: state.leaderEpoch, role })
    replica.leader.proposedIsr = undefined
    if (isNew) {
      broker.acked.clear()
      replica.epochStart = broker.end
    }
    if (role === 'leader' || state.leader === -1) return false
    const leader = this.brokers[state.leader - 1]!
    let same = 0
    while (same < Math.min(leader.end, broker.end) && Buffer.compare(leader.bytesOf(same), broker.bytesOf(same)) === 0)
      same++
    if (same === broker.end) return false
    broker.cutTo(same)
    return true
  }

  append(leader: ModelBroker): void {
    leader.write(batch(leader.end, leader.replica.leaderEpoch, ++this.#written))
  }

  /** Simulates one follower fetch, which acknowledges the flushed offset and appends the leader's next batch. */
  fetch(follower: ModelBroker): void {
    const leader = this.brokers.find(
      ({ replica }) => replica.role === 'leader' && replica.leaderEpoch === follower.replica.leaderEpoch
    )
    if (leader === undefined || follower.replica.role !== 'follower') return
    leader.acked.set(follower.id, { id: follower.id, ackOffset: follower.replica.log.flushedOffset })
    if (follower.end < leader.end) follower.write(leader.bytesOf(follower.end))
    const { log } = follower.replica
    log.highWatermark = Math.max(log.highWatermark, Math.min(leader.replica.log.highWatermark, follower.end))
  }

  /**
   * Advances the high watermark to the offset that the whole maximal ISR has acknowledged. Returns true if it moved.
   */
  advanceHighWatermark({ id, acked, replica }: ModelBroker): boolean {
    const {
      log,
      image,
      leader: { proposedIsr = [] }
    } = replica
    if (replica.role !== 'leader' || image.isr.length < MIN_ISR) return false
    const members = [...image.isr, ...proposedIsr].filter((member) => member !== id)
    const highWatermark = Math.min(log.flushedOffset, ...members.map((member) => acked.get(member)?.ackOffset ?? 0))
    if (highWatermark <= log.highWatermark) return false
    log.highWatermark = highWatermark
    return true
  }
}

function replicaOf({ id, end, acked }: ModelBroker, image: PartitionImage, highWatermark: number): ModelReplica {
  return {
    topicId: TOPIC.id,
    topic: TOPIC.name,
    index: 0,
    role: image.leader === id ? 'leader' : 'follower',
    leaderEpoch: image.leaderEpoch,
    image,
    minIsr: MIN_ISR,
    config: { 'flush.mode': 'sync' } as TopicConfig,
    leader: { proposedIsr: undefined, followers: acked },
    epochStart: end,
    log: { offline: false, logStartOffset: 0, highWatermark, flushedOffset: end, logEndOffset: end }
  }
}

function imageOf(offset: number, partition: PartitionImage): MetadataImage {
  return {
    ...EMPTY_IMAGE,
    offset,
    featureLevel: FEATURE_LEVELS.lineage,
    topics: new Map([[TOPIC.id, { ...TOPIC, partitions: [partition] }]])
  }
}

function batch(baseOffset: number, leaderEpoch: number, number: number): Uint8Array {
  const value = Uint8Array.of(number >>> 8, number)
  return buildBatch([{ key: null, value, headers: [], timestamp: 0 }], { baseOffset, leaderEpoch })
}
