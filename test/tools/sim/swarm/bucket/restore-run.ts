// Restores a new cluster of another size from a restore point, while its nodes crash and the bucket fails, and checks
// what its clients see (O8). The bucket keeps all damage that passes verification (O11).

import type { Weir } from '../../../../../src/client/types.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { BUCKET_URL } from '../../features/bucket/bucket-scenario.ts'
import type { CommittedLog, LogIdentity } from '../../checkers/committed-log.ts'
import { findCutDifference, isCommittedAt, type LogCuts } from '../../checkers/log-cuts.ts'
import { findUnderReplicated } from '../../simulate.ts'
import { CheckedCluster } from '../checked-cluster.ts'
import { BRIEF_SETTINGS } from '../config-operations.ts'
import { GroupOffsets } from '../group-offsets.ts'
import { setMissingWindows } from '../ids/id-operations.ts'
import { WINDOW, windowOf } from '../ids/id-plan.ts'
import { Operator } from '../operator.ts'
import { drawContent } from '../records.ts'
import type { SchemaWorkload } from '../schemas.ts'
import { drawRestoredPlan, LIMITING_SETTINGS, pick } from '../swarm-plan.ts'
import { DEAD_LETTER_TOPIC } from '../queue/swarm-queue.ts'
import { createSwarm, type Swarm } from '../swarm.ts'
import type { Disaster } from './bucket-run.ts'
import { damageUnnoticed } from './object-damage.ts'
import type { CheckedPoint } from './point-observer.ts'
import { readRestored } from './restored-topics.ts'
import { runStoreFault } from './store-faults.ts'

const WITHIN_MS = 60_000
const CLEANUP_MS = 4_000
const GROUPS = ['classic', 'consumer', 'sdk', 'copy']

export class RestoreRun {
  readonly #source: Swarm
  readonly #schemas: SchemaWorkload | undefined
  readonly #target: Swarm
  readonly #checked: CheckedCluster
  readonly #point: CheckedPoint
  readonly #nextProducerId: number
  readonly #random: Random
  /** The topics to restore, or undefined for all. */
  readonly #selected: readonly string[] | undefined
  readonly #cuts: LogCuts

  constructor(source: CheckedCluster, { nextProducerId, objects, point }: Disaster) {
    const { cluster, plan, recorder, world } = source.swarm
    const random = plan.script.randomFor('disaster')
    const store = cluster.network.objectStore
    store.objects.clear()
    for (const [url, bytes] of objects) store.objects.set(url, bytes)
    this.#nextProducerId = nextProducerId
    this.#source = source.swarm
    this.#schemas = source.schemas
    this.#point = point
    this.#random = random
    const logs = [...point.cuts.keys()]
    // The jobs of a queue include its dead letters.
    const letters = point.image.topicIdByName.has(DEAD_LETTER_TOPIC) ? [DEAD_LETTER_TOPIC] : []
    const isPartial = logs.length > 0 && random.below(5) === 0
    this.#selected = isPartial ? [pick(random, logs).identity.topic, ...letters] : undefined
    // While remote.backup.enable changes, a point can have only some partitions of a topic.
    const isRestored = ({ topic, topicId }: LogIdentity) =>
      this.#selected?.includes(topic) !== false &&
      logs.filter(({ identity }) => identity.topicId === topicId).length ===
        point.image.topics.get(topicId)?.partitions.length
    this.#cuts = new Map([...point.cuts].filter(([{ identity }]) => isRestored(identity)))
    const topics = new Set([...this.#cuts.keys()].map(({ identity }) => identity.topic))
    this.#target = createSwarm(world, drawRestoredPlan(plan, topics), source.swarm)
    this.#target.phase = 'draining'
    for (const [log, cut] of this.#cuts) this.#target.recorder.inherit(recorder, log, cut)
    this.#checked = new CheckedCluster(this.#target, source.onExempt, source)
    this.#checked.queue?.inheritRestored(point)
  }

  async run(): Promise<void> {
    const { cluster, topics, world } = this.#target
    const checked = this.#checked
    cluster.start()
    await this.#expectInSync()
    const weir = await cluster.connect({ name: 'restorer' })
    const operator = new Operator(this.#target, weir.admin)
    await damageUnnoticed(operator, this.#point, this.#selected)
    await Promise.all([this.#restore(operator), this.#runFaults()])
    // The point may have a temporary ACL or quota.
    if (this.#source.has('ACLs'))
      await operator.retryUntilSuccess(() => weir.admin.removeAcls({ permission: 'DENY', host: '*' }))
    await operator.retryUntilSuccess(() => weir.admin.setQuota({ clientId: null }, { consumer_byte_rate: null }))
    await this.#checkRecords(weir)
    await this.#expectInSync()
    await operator.retryUntilSuccess(() => this.#checkGroups())
    await this.#runFaults()
    await this.#expectInSync()
    await this.#checkRecords(weir)
    await this.#checkWrites(weir)
    this.#checkWindows()
    await setMissingWindows(operator)
    await checked.resendIds()
    await this.#schemas?.checkRestored(this.#target, this.#point)
    // Besides the restore's log.cleanup.paused, the point may have a temporary setting, such as a day between checks.
    await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: BRIEF_SETTINGS })
    // Retention and the sweeper must leave the old archive alone, and the jobs of a queue that has no member yet.
    await world.sleep(CLEANUP_MS)
    if (topics.length > 0) await checked.queue?.takeOver(operator, this.#point.image)
    await checked.expectOperationsFinished()
    await weir.close()
    await checked.stopClients()
    await checked.checkAtRest()
    await checked.checkAtEnd()
  }

  async #restore(operator: Operator): Promise<void> {
    const { archiveId, sequence, timeMs } = this.#point
    const { plan, world } = this.#target
    const tiered =
      Boolean(plan.brokerConfig['remote.storage.url']) && plan.script.randomFor('tiered restore').below(2) === 0
    if (tiered) world.coverage.reached('bucket: a restore turns tiering on')
    await operator.retryUntilSuccess(async () => {
      const { point } = await operator.admin.restoreCluster({
        from: BUCKET_URL,
        archiveId,
        atMs: timeMs,
        topics: this.#selected,
        tiered
      })
      if (point.sequence !== sequence)
        this.#fail(`point ${point.sequence} is selected by the time of point ${sequence}`)
    })
    await operator.retryUntilSuccess(() => operator.admin.waitForRestore())
  }

  async #runFaults(): Promise<void> {
    const { cluster, world } = this.#target
    const random = this.#random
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
    const { topics } = this.#target
    if (topics.length === 0) return
    const records = await readRestored(this.#target, weir, topics)
    for (const [log, cut] of this.#cuts) {
      const own = records.filter(({ partition, topic }) => `${topic}-${partition}` === log.name)
      const difference = findCutDifference(log, cut, own)
      if (difference !== undefined) this.#fail(difference)
      if (own.length > 0) this.#source.used('bucket restore', log.identity.topic)
    }
  }

  #checkWindows(): void {
    const { cluster, topics, world } = this.#target
    for (const topic of topics) {
      const [original, restored] = [this.#point.image, cluster.image!].map((image) => windowOf(image, topic))
      if (restored !== original)
        world.fail('restore', `E5: restored ${topic} has ${WINDOW}=${restored}, not ${original}`)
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
    const { endOffset, isStale } = this.#cuts.get(input)!
    // The copier may have read beyond a stale input. The restore must then have moved it back to exactly the end.
    const copiedEnd = ([...input.records.values()].findLast(({ id }) => copied.has(id))?.offset ?? -1) + 1
    const wasMovedBack = isStale === true && copiedEnd > endOffset && committedOffset === endOffset
    for (const record of input.records.values()) {
      const isCopied = copied.has(record.id)
      const isConsumed = record.offset < (wasMovedBack ? copiedEnd : committedOffset)
      if (isCopied === isConsumed || !(isCopied || input.isRequired(record))) continue
      this.#fail(
        `the copier is at ${input.name}@${committedOffset}, but offset ${record.offset} has ${isCopied ? 'a' : 'no'} copy`
      )
    }
  }

  async #checkWrites(weir: Weir): Promise<void> {
    const { cluster, world, writes } = this.#target
    if (cluster.image!.nextProducerId < this.#nextProducerId) this.#fail('producer ids are reused')
    for (const { identity } of this.#source.has('extreme settings') ? this.#cuts.keys() : []) {
      await weir.admin.alterConfigs({ scope: 'topic', name: identity.topic }, { unset: LIMITING_SETTINGS })
    }
    await world.sleep(500)
    const producer = weir.producer()
    for (const [{ identity, name }, { endOffset }] of this.#cuts) {
      const { partition, topic, topicId } = identity
      const id = writes.add('writer')
      const { offset } = await producer.send({ topic, partition, ...drawContent(id, world.nowMs, this.#random) })
      writes.acknowledged(id, { topic, partition, offset })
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
