// The admin operations that a swarm simulation runs on its topics while clients are using them.

import { WeirError } from '../../../src/base/error-code.ts'
import type { Admin, NewAcl } from '../../../src/client/types.ts'
import { isInternalTopic } from '../../../src/metadata/topic-name.ts'
import type { Random } from '../../../src/ports.ts'
import type { TopicPlan } from '../plan.ts'
import type { Feature } from './features.ts'
import { OUTSIDER, UNCOMPRESSED_WRITER } from './records.ts'
import { drawExtremeSetting, drawSettings, pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const PARTITIONS_MAX = 3
const ALL_CLIENTS = { clientId: null }
const MOVED_WITHIN_MS = 15_000
const RETRIES_WITHIN_MS = 60_000

interface OperationStep {
  readonly topic: TopicPlan
  readonly random: Random
  readonly trace: (what: string) => void
}

export class Operations {
  readonly #swarm: Swarm
  readonly #admin: Admin
  readonly #undoCommands: (() => Promise<unknown>)[] = []
  /** The feature, mean interval in milliseconds, and implementation of each operation. */
  readonly #operations: readonly (readonly [Feature, number, (step: OperationStep) => Promise<void>])[] = [
    ['trim', 4_000, (step) => this.#trim(step)],
    ['quotas', 6_000, ({ random }) => this.#setQuotas(random)],
    ['ACLs', 8_000, (step) => this.#denyBriefly(step)],
    ['extreme settings', 1_000, (step) => this.#setExtremeBriefly(step)],
    ['changed settings', 3_000, (step) => this.#changeSettings(step)],
    ['re-created topic', 8_000, (step) => this.#recreate(step)],
    ['added partitions', 7_000, (step) => this.#addPartition(step)],
    ['added broker', 5_000, () => this.#addBroker()],
    ['moved replicas', 4_000, (step) => this.#move('moved replicas', step)],
    ['moved internal replicas', 4_000, (step) => this.#move('moved internal replicas', step)]
  ]
  #hasAddedBroker = false

  constructor(swarm: Swarm, admin: Admin) {
    this.#swarm = swarm
    this.#admin = admin
  }

  async setUp(): Promise<void> {
    const swarm = this.#swarm
    if (swarm.has('ACLs')) {
      await this.#admin.addAcls(
        swarm.topics.flatMap((topic) => [
          aclOn(topic, { operation: 'ALL' }),
          aclOn(topic, { operation: 'ALL', permission: 'DENY', host: OUTSIDER })
        ])
      )
    }
    if (swarm.has('quotas')) {
      await this.#admin.setQuota({ clientId: UNCOMPRESSED_WRITER }, { producer_byte_rate: 2 ** 30 })
      await this.#setQuotas(swarm.plan.script.randomFor('first quotas'))
    }
    for (const topic of swarm.plan.topics) {
      await this.#admin.createTopic(topic)
      await this.#admin.waitForTopic(topic.name, 10_000)
    }
  }

  /**
   * Runs the operations of all enabled features concurrently. Before it resolves, it undoes the temporary changes, such
   * as quotas, that the operations made.
   */
  async run(): Promise<void> {
    const swarm = this.#swarm
    const { topics } = swarm.plan
    await Promise.all(
      this.#operations
        .filter(([feature]) => swarm.has(feature))
        .map(([feature, meanMs, operate]) =>
          swarm.repeat(feature.replaceAll(' ', '-'), meanMs, (random, step) =>
            operate({
              topic: pick(random, topics),
              random,
              trace: (what) => {
                swarm.world.note('admin', step, what)
              }
            })
          )
        )
    )
    for (const command of this.#undoCommands) await this.#retryUntilSuccess(command)
    if (!swarm.has('quotas')) return
    await this.#retryUntilSuccess(() =>
      this.#admin.setQuota(ALL_CLIENTS, { producer_byte_rate: null, consumer_byte_rate: null })
    )
  }

  /**
   * Runs `command`, which undoes a change, and runs it again after the faults are healed. The second run is needed
   * because a change that timed out may still take effect later.
   */
  #undo(command: () => Promise<unknown>): Promise<void> {
    this.#undoCommands.push(command)
    return this.#retryUntilSuccess(command)
  }

  /** Retries a command that the rest of the run depends on. */
  async #retryUntilSuccess(command: () => Promise<unknown>): Promise<void> {
    const { note, world } = this.#swarm
    let failure: unknown
    const succeeds = () =>
      command().then(
        () => true,
        (error: unknown) => {
          note((failure = error))
          return false
        }
      )
    if (await world.until(succeeds, RETRIES_WITHIN_MS, 500)) return
    world.fail('liveness', `an admin command keeps failing: ${String(failure)}`)
  }

  async #trim({ random, trace }: OperationStep): Promise<void> {
    const { trimmed } = this.#swarm.recorder
    const {
      endOffset,
      identity: { partition, topic },
      name,
      startOffset
    } = this.#swarm.pickLog(random)
    const offset = startOffset + random.below(endOffset - startOffset + 1)
    trimmed.set(name, Math.max(trimmed.get(name) ?? 0, offset))
    trace(`${name}@${offset}`)
    await this.#admin.trimPartition({ topic, partition }, offset)
    if (offset > startOffset) this.#swarm.used('trim', topic)
  }

  #setQuotas(random: Random): Promise<void> {
    return this.#admin.setQuota(ALL_CLIENTS, {
      producer_byte_rate: pick(random, [300, 2_000]),
      consumer_byte_rate: pick(random, [500, 3_000])
    })
  }

  async #denyBriefly({ random, trace, topic }: OperationStep): Promise<void> {
    const acl = aclOn(topic.name, { operation: pick(random, ['READ', 'WRITE']), permission: 'DENY', host: '*' })
    trace(`${acl.operation} ${topic.name}`)
    await this.#admin.addAcls([acl]).catch(this.#swarm.note)
    await this.#swarm.world.sleep(random.below(1_500))
    await this.#undo(() => this.#admin.removeAcls(acl))
  }

  /**
   * Applies extreme settings for a short time only. Some settings, such as max.message.bytes=0, cause the broker to
   * reject every record.
   */
  async #setExtremeBriefly({ random, trace, topic: { configs, name } }: OperationStep): Promise<void> {
    const settings = Object.fromEntries([1, 2, 3].map(() => drawExtremeSetting(this.#swarm.plan.features, random)))
    const keys = Object.keys(settings)
    trace(`${name} ${JSON.stringify(settings)}`)
    await this.#admin.alterConfigs({ scope: 'topic', name }, { set: settings }).then(() => {
      this.#swarm.used('extreme settings', name)
    }, this.#swarm.note)
    await this.#swarm.world.sleep(random.below(4_000))
    await this.#undo(() =>
      this.#admin
        .alterConfigs(
          { scope: 'topic', name },
          {
            set: Object.fromEntries(Object.entries(configs).filter(([key]) => keys.includes(key))),
            unset: keys.filter((key) => !(key in configs))
          }
        )
        .catch(ignoreUnknownTopic)
    )
  }

  async #changeSettings({ random, trace, topic: { configs, name } }: OperationStep): Promise<void> {
    const set = drawSettings(name, this.#swarm.plan.features, random)
    trace(`${name} ${JSON.stringify(set)}`)
    await this.#admin.alterConfigs({ scope: 'topic', name }, { set })
    if (Object.entries(set).some(([key, value]) => value !== configs[key])) this.#swarm.used('changed settings', name)
  }

  async #recreate({ random, trace, topic }: OperationStep): Promise<void> {
    trace(topic.name)
    await this.#retryUntilSuccess(() => this.#admin.deleteTopic(topic.name).catch(ignoreUnknownTopic))
    await this.#swarm.world.sleep(pick(random, [0, 0, 1_000]))
    await this.#undo(() => this.#admin.createTopic({ ...topic, partitions: 1 + random.below(2), ifNotExists: true }))
    this.#swarm.used('re-created topic', topic.name)
  }

  async #addPartition({ trace, topic: { name } }: OperationStep): Promise<void> {
    const total = this.#swarm.recorder.liveLogs.filter(({ identity }) => identity.topic === name).length + 1
    if (total > PARTITIONS_MAX) return
    trace(`${name} ${total}`)
    await this.#admin.addPartitions(name, total)
    this.#swarm.used('added partitions', name)
  }

  /** Starts the last broker, and makes it the preferred leader of the first partition of each topic. */
  async #addBroker(): Promise<void> {
    if (this.#hasAddedBroker) return
    const { cluster, topics, world } = this.#swarm
    const node = cluster.brokers.at(-1)!
    if (node.startCount === 0) node.start()
    if (!(await world.until(() => node.isServing, 3_000, 200))) return
    const firsts = topics.map((topic) => ({ topic, partition: 0 }))
    await this.#movePartitions(
      'added broker',
      firsts.map((one) => ({ ...one, replicas: [node.id, 1, 2] }))
    )
    this.#hasAddedBroker = true
    await world.sleep(1_000)
    await this.#admin.electLeaders(firsts)
  }

  async #move(
    feature: 'moved replicas' | 'moved internal replicas',
    { random, trace, topic }: OperationStep
  ): Promise<void> {
    const { brokers, image } = this.#swarm.cluster
    const isInternal = feature === 'moved internal replicas'
    const moves = [...image!.topics.values()]
      .filter(({ name }) => (isInternal ? isInternalTopic(name) : name === topic.name))
      .flatMap(({ name, partitions }) =>
        partitions.map((_, partition) => {
          const left = brokers.map(({ id }) => id).filter((id) => image!.brokers.has(id))
          const replicas = Array.from(
            { length: pick(random, [1, 2, 3, 3]) },
            () => left.splice(random.below(left.length), 1)[0]!
          )
          return { topic: name, partition, replicas }
        })
      )
    if (moves.length === 0) return
    trace(moves.map((move) => `${move.topic}-${move.partition}→${move.replicas.join()}`).join(' '))
    await this.#movePartitions(feature, moves)
  }

  /** Reassigns partitions. Once a newly added replica has joined the ISR, marks `feature` as used in this run. */
  async #movePartitions(feature: Feature, moves: Parameters<Admin['movePartitions']>[0]): Promise<void> {
    const { cluster, world } = this.#swarm
    for (const { partition, replicas, topic } of moves) {
      const topicId = cluster.image!.topicIdByName.get(topic) ?? ''
      const state = () => cluster.image?.topics.get(topicId)?.partitions[partition]
      const added = replicas.filter((id) => state()?.replicas.includes(id) === false)
      if (added.length === 0) continue
      void world
        .until(() => added.some((id) => state()?.isr.includes(id) === true), MOVED_WITHIN_MS, 500)
        .then((hasArrived) => {
          if (hasArrived) this.#swarm.used(feature, isInternalTopic(topic) ? undefined : topic)
        })
    }
    await this.#admin.movePartitions(moves)
  }
}

function ignoreUnknownTopic(error: unknown): void {
  if (!(error instanceof WeirError) || error.name !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
}

function aclOn(topic: string, rule: Pick<NewAcl, 'operation' | 'permission' | 'host'>): NewAcl {
  return { resourceType: 'TOPIC', resourceName: topic, principal: 'User:*', ...rule }
}
