// Restores a new cluster of another size from a restore point, while its nodes crash and the bucket fails, and checks
// what its clients see (O8).

import type { Weir } from '../../../../../src/client/types.ts'
import { TIER_KEYS } from '../../../../../src/config/tier-keys.ts'
import { TOPIC_KEYS } from '../../../../../src/config/keys.ts'
import type { Random } from '../../../../../src/ports.ts'
import { BUCKET_URL } from '../../bucket-scenario.ts'
import { ClusterCheckers } from '../../checkers/cluster-checkers.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { findCutDifference, isCommittedAt, type LogCuts } from '../../checkers/log-cuts.ts'
import type { ReadRecord } from '../../checkers/reader-checker.ts'
import { SimCluster } from '../../cluster.ts'
import { checkMemoryReleased, findUnderReplicated } from '../../simulate.ts'
import { GroupOffsets } from '../group-offsets.ts'
import { Operator } from '../operator.ts'
import { readRecord } from '../records.ts'
import type { SchemaWorkload } from '../schemas.ts'
import { pick } from '../swarm-plan.ts'
import { Swarm } from '../swarm.ts'
import type { CheckedPoint } from './point-observer.ts'
import { runStoreFault } from './store-faults.ts'

export const RESTORED_PREFIX = 'r'
const WITHIN_MS = 60_000
const CLEANUP_MS = 4_000
const GROUPS = ['classic', 'consumer', 'sdk', 'copy']

/** The state of the old cluster at the moment of its loss. */
export interface Disaster {
  readonly objects: ReadonlyMap<string, Uint8Array>
  readonly point: CheckedPoint
  /** The end of the producer ids that were allocated while the archive of `point` was in use. */
  readonly nextProducerId: number
}

export class RestoreRun {
  readonly #source: Swarm
  readonly #target: Swarm
  readonly #point: CheckedPoint
  readonly #nextProducerId: number
  readonly #random: Random
  /** The topics to restore, or undefined for all. */
  readonly #selected: readonly string[] | undefined
  readonly #cuts: LogCuts

  constructor(source: Swarm, { nextProducerId, objects, point }: Disaster, random: Random) {
    const { plan, world } = source
    const cluster = new SimCluster(world, {
      beside: { network: source.cluster.network, prefix: RESTORED_PREFIX },
      controllers: pick(random, [1, 1, 3]),
      brokers: pick(random, [1, 2, 3, 3, 4]),
      brokerConfig: {
        ...plan.brokerConfig,
        'remote.storage.url': pick(random, [BUCKET_URL, BUCKET_URL, 's3://other/sim', ''])
      },
      controllerConfig: { ...plan.controllerConfig, 'initial.feature.level': '0' }
    })
    for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
    const store = cluster.network.objectStore
    store.objects.clear()
    for (const [url, bytes] of objects) store.objects.set(url, bytes)
    this.#nextProducerId = nextProducerId
    this.#source = source
    this.#target = new Swarm(cluster, plan)
    this.#point = point
    this.#random = random
    const logs = [...point.cuts.keys()]
    this.#selected = logs.length > 0 && random.below(5) === 0 ? [pick(random, logs).identity.topic] : undefined
    this.#cuts = new Map([...point.cuts].filter(([{ identity }]) => this.#selected?.includes(identity.topic) !== false))
  }

  async run(schemas: SchemaWorkload | undefined): Promise<void> {
    const { cluster, world } = this.#target
    const checkers = new ClusterCheckers(cluster)
    cluster.start()
    await this.#expectInSync()
    const weir = await cluster.connect({ name: 'restorer' })
    const operator = new Operator(this.#target, weir.admin)
    await Promise.all([this.#restore(operator), this.#runFaults()])
    // The point may have a temporary ACL or quota.
    if (this.#source.has('ACLs')) await operator.retryUntilSuccess(() => weir.admin.removeAcls({ permission: 'DENY' }))
    await operator.retryUntilSuccess(() => weir.admin.setQuota({ clientId: null }, { consumer_byte_rate: null }))
    await this.#checkRecords(weir)
    await this.#expectInSync()
    await operator.retryUntilSuccess(() => this.#checkGroups())
    await this.#runFaults()
    await this.#expectInSync()
    await this.#checkRecords(weir)
    await this.#checkWrites(weir)
    if (schemas !== undefined) await schemas.checkRestored(this.#target, this.#point)
    // Retention and the sweeper must leave the old archive alone.
    await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
    await world.sleep(CLEANUP_MS)
    await weir.close()
    checkers.checkAtEnd()
    await checkMemoryReleased(cluster)
  }

  async #restore(operator: Operator): Promise<void> {
    const { archiveId, sequence, timeMs } = this.#point
    await operator.retryUntilSuccess(async () => {
      const { point } = await operator.admin.restoreCluster({
        from: BUCKET_URL,
        archiveId,
        atMs: timeMs,
        topics: this.#selected
      })
      if (point.sequence !== sequence)
        this.#fail(`point ${point.sequence} is selected by the time of point ${sequence}`)
    })
    await operator.retryUntilSuccess(() => operator.admin.waitForRestore())
  }

  async #runFaults(): Promise<void> {
    const [{ cluster, world }, random] = [this.#target, this.#random]
    const storeFault = random.below(2) === 0 ? runStoreFault(cluster, random) : undefined
    for (let left = random.below(4); left > 0; left--) {
      await world.sleep(random.below(pick(random, [300, 1_500])))
      const nodes = pick(random, [[pick(random, cluster.nodes)], [pick(random, cluster.brokers)], cluster.nodes])
      for (const node of nodes) node[pick(random, ['kill', 'losePower'] as const)]()
      await world.sleep(random.below(1_500))
      cluster.start()
    }
    await storeFault
  }

  async #checkRecords(weir: Weir): Promise<void> {
    const { world } = this.#target
    const topics = [...new Set([...this.#cuts.keys()].map(({ identity }) => identity.topic))]
    if (topics.length === 0) return
    const consumer = weir.consumer({ topics, from: 'start', until: 'end', isolation: 'read_committed' })
    const records: ReadRecord[] = []
    for (const endMs = world.nowMs + WITHIN_MS; !consumer.finished && world.nowMs < endMs; ) {
      records.push(...((await consumer.poll(500).catch(this.#target.note)) ?? []).map(readRecord))
    }
    await consumer.close()
    for (const [log, cut] of this.#cuts) {
      const own = records.filter(({ partition, topic }) => `${topic}-${partition}` === log.name)
      const difference = findCutDifference(log, cut, own)
      if (difference !== undefined) this.#fail(difference)
      if (own.length > 0) this.#source.used('bucket restore', log.identity.topic)
    }
  }

  async #checkGroups(): Promise<void> {
    const offsets = new GroupOffsets(this.#target)
    for (const [log, { endOffset }] of this.#cuts) {
      for (const group of GROUPS) {
        const { committedOffset } = await offsets.fetch(group, log)
        if (committedOffset > endOffset)
          this.#fail(`group ${group} is at ${log.name}@${committedOffset}, beyond the end ${endOffset}`)
        if (group === 'copy' && !this.#source.reusesTopicNames) this.#checkCopies(log, committedOffset)
      }
    }
  }

  /** The offset of an exactly-once copier must separate the input records that have a copy from the others. */
  #checkCopies(input: CommittedLog, committedOffset: number): void {
    const { topics, writes } = this.#source
    const outputs = [...this.#cuts].filter(([{ identity }]) => identity.topic === topics[1])
    if (input.identity.topic !== topics[0] || outputs.length === 0) return
    const copies = outputs.flatMap(([{ records }, cut]) =>
      [...records.values()].filter((one) => isCommittedAt(one, cut))
    )
    const copied = new Set(copies.map(({ id }) => writes.originOf(id)?.source))
    for (const record of input.records.values()) {
      const [isCopied, isConsumed] = [copied.has(record.id), record.offset < committedOffset]
      if (isCopied === isConsumed || !(isCopied || input.isRequired(record))) continue
      this.#fail(
        `the copier is at ${input.name}@${committedOffset}, but offset ${record.offset} has ${isCopied ? 'a' : 'no'} copy`
      )
    }
  }

  async #checkWrites(weir: Weir): Promise<void> {
    const { cluster, world } = this.#target
    if (cluster.image!.nextProducerId < this.#nextProducerId) this.#fail('producer ids are reused')
    // An extreme setting may reject every batch.
    const unset = Object.keys(TOPIC_KEYS).filter((key) => !(key in TIER_KEYS) && !/^(retention|cleanup)/.test(key))
    for (const { identity } of this.#source.has('extreme settings') ? this.#cuts.keys() : []) {
      await weir.admin.alterConfigs({ scope: 'topic', name: identity.topic }, { unset })
    }
    await world.sleep(500)
    const producer = weir.producer()
    for (const [{ identity, name }, { endOffset }] of this.#cuts) {
      const { partition, topic, topicId } = identity
      const { offset } = await producer.send({ topic, partition, key: 'new', value: 'new' })
      if (offset < endOffset) this.#fail(`a new record gets ${name}@${offset}, before the restored end ${endOffset}`)
      await this.#target.expectNo('O8: no transaction is open', WITHIN_MS, () =>
        cluster.brokers.some(
          ({ broker }) => (broker?.replicas.partition(topicId, partition)?.log.lastStableOffset ?? Infinity) <= offset
        )
          ? name
          : undefined
      )
    }
    await producer.close()
  }

  #expectInSync(): Promise<void> {
    const { cluster } = this.#target
    return this.#target.expectNo('every restored replica is in sync', WITHIN_MS, () =>
      cluster.isFullyUp ? findUnderReplicated(cluster) : ''
    )
  }

  #fail(what: string): void {
    this.#target.world.fail('restore', `O8: after the restore of point ${this.#point.sequence}, ${what}`)
  }
}
