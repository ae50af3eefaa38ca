// Runs the commands of a mirror as the migration guide describes them, and checks what they report.

import type { Admin, PromoteMirrorOptions } from '../../../../../src/client/types.ts'
import { mirroredTopics } from '../../../../../src/lib/metadata/mirror.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { ignoring, Operator } from '../operator.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import type { MirrorObserver } from './mirror-observer.ts'

const NAME = 'move'

export class MirrorOperator {
  readonly #source: Swarm
  readonly #target: Swarm
  readonly #observer: MirrorObserver
  readonly #admin: Admin
  readonly #operator: Operator
  /** The topics for which a forced promotion has been requested. */
  readonly #forced = new Set<string>()

  constructor(source: Swarm, target: Swarm, observer: MirrorObserver, admin: Admin) {
    this.#source = source
    this.#target = target
    this.#observer = observer
    this.#admin = admin
    this.#operator = new Operator(target, admin)
  }

  get #mirror() {
    return this.#target.cluster.image!.mirrors.get(NAME)
  }

  get #connection() {
    return { bootstrap: this.#source.cluster.brokers.map(({ kafkaAddress }) => kafkaAddress) }
  }

  /** The source's partitions that the mirror has yet to promote. */
  get pendingLogs(): readonly CommittedLog[] {
    const { promotedNames, state } = this.#mirror!
    return this.#source.recorder.liveLogs.filter(
      ({ identity }) => state !== 'promoted' && !promotedNames.has(identity.topic)
    )
  }

  /** Creates the mirror before the source has topics or once they have a history, and operates it during the faults. */
  async run(random: Random): Promise<void> {
    const source = this.#source
    const { plan, topics, world } = source
    await world.sleep(pick(random, [0, plan.warmupMs, random.below(plan.warmupMs + plan.faultsMs)]))
    const mirror = { name: NAME, topics: { include: topics }, bytesPerSecond: pick(random, [0, 0, 10_000]) }
    await this.#operator.retryUntilSuccess(async () => {
      if (this.#mirror === undefined) await this.#admin.createMirror({ ...mirror, source: this.#connection })
    })
    await Promise.all([
      source.repeat('mirror-pause', 12_000, (step) => this.#pause(step)),
      source.repeat('mirror-repair', 2_000, (step) => this.repair(step)),
      source.repeat('mirror-status', 4_000, async () => {
        await this.findLag()
      }),
      source.repeat('mirror-verify', 10_000, () => this.verify()),
      source.repeat('mirror-promotion', 15_000, (step) => this.#promote({ topics: [pick(step, topics)] })),
      random.below(2) === 0 ? source.repeat('mirror-failover', 12_000, (step) => this.#failOver(step)) : undefined
    ])
  }

  async #pause(random: Random): Promise<void> {
    const { note, world } = this.#target
    world.note('admin', 'pauses the mirror')
    await this.#admin.pauseMirror(NAME).then(() => world.coverage.reached('mirror: paused'), note)
    await world.sleep(random.below(5_000))
    await this.#admin.resumeMirror(NAME)
  }

  /** Accepts the gap of a stopped copy, or deletes the copy so that the mirror starts it again. */
  async repair(random: Random): Promise<void> {
    const { cluster, world } = this.#target
    if (!this.#source.isRunning && this.#mirror!.state === 'paused') await this.#admin.resumeMirror(NAME)
    const topic = mirroredTopics(cluster.image!, NAME).find(({ mirror }) => mirror.state === 'stopped')
    if (topic === undefined) return
    const acceptGap = topic.mirror.stop!.code === 'gap' && random.below(4) > 0
    world.note('admin', acceptGap ? 'accepts a gap' : 'deletes a copy', topic.name)
    if (!acceptGap) return this.#admin.deleteTopic(topic.name)
    this.#observer.acceptedGaps.add(topic.id)
    await this.#admin.resumeMirror(NAME, { topics: [topic.name], acceptGap })
    world.coverage.reached('mirror: a gap is accepted')
  }

  /** Resolves with the reason why the mirror has not caught up, if there is one. */
  async findLag(): Promise<string | undefined> {
    const findMissing = this.#rememberEnds()
    const { caughtUp, reason } = await this.#admin.describeMirror(NAME)
    if (!caughtUp) return reason
    const missing = findMissing((log) => this.pendingLogs.includes(log))
    if (missing !== undefined) this.#observer.fail(`X7: the mirror reports that it has caught up, but ${missing}`)
    return undefined
  }

  async verify(): Promise<void> {
    const before = this.#observer.pairs
    if (!before.some(({ copy }) => this.#observer.isMirrored(copy))) return
    const { differences, records } = await this.#admin.verifyMirror(NAME)
    if (records > 0) this.#target.world.coverage.reached('mirror: records are verified')
    for (const { offset, partition, reason, topic } of differences) {
      const name = `${topic}-${partition}`
      const pair = before.find(({ copy }) => copy.name === name)
      if (pair === undefined || pair.copy.isDeleted || pair.justifiesStop('purged')) continue
      if (offset < this.#observer.discardedEndOf(pair.copy) && reason.includes('the copy starts at')) continue
      // The logs really differ if the copy has compacted a record that the source's new policy keeps.
      const mayBeKept = this.#observer.uncompacted.has(pair.source) && pair.isRemovableAt(offset)
      if (mayBeKept && reason === 'the record is missing from the copy') continue
      this.#observer.fail(`X4: verify reports a difference without a cause at ${name}@${offset}: ${reason}`)
    }
  }

  /** Forces the promotion of one topic or all, usually after the source became unreachable in a transaction. */
  async #failOver(random: Random): Promise<void> {
    const source = this.#source.cluster
    const target = this.#target.cluster
    const topics = random.below(3) === 0 ? undefined : [pick(random, this.#source.topics)]
    for (const topic of topics ?? this.#source.topics) this.#forced.add(topic)
    await source.world.until(() => this.#observer.pairs.some(({ copy }) => copy.hasOpenTransaction), 2_000, 3)
    const heal = source.split(random.below(3) === 0 ? [] : [...source.machines.keys()], [...target.machines.keys()])
    await this.#promote({ topics, force: true }).finally(heal)
  }

  promoteAll(): Promise<void> {
    return this.#operator.retryUntilSuccess(() => this.#promote({}))
  }

  async #promote(options: PromoteMirrorOptions): Promise<void> {
    const { world } = this.#target
    const kind = options.force === true ? 'forced' : 'normal'
    world.note('admin', `${kind} promotion`, options.topics?.join())
    const findMissing = this.#rememberEnds()
    const isPending = this.pendingLogs.length > 0
    // A target never enforces ACLs, so it really exposes what the source denies.
    const access = this.#source.plan.features.has('ACLs') ? ['access:enforcement'] : []
    const accept = [...this.#observer.causedDifferences, ...access]
    await this.#admin.promoteMirror(NAME, { ...options, accept, waitMs: 0 })
    if (isPending) world.coverage.reached(`mirror: a ${kind} promotion succeeds`)
    const isSelected = ({ identity: { topic } }: CommittedLog) => options.topics?.includes(topic) ?? true
    const left = this.#observer.pairs.find(({ copy }) => isSelected(copy) && this.#observer.isMirrored(copy))
    const problem =
      (left && `${left.copy.name} is read-only`) ??
      findMissing((log) => isSelected(log) && !this.#forced.has(log.identity.topic))
    if (problem !== undefined) this.#observer.fail(`X7: a ${kind} promotion has succeeded, but ${problem}`)
  }

  delete(): Promise<void> {
    return this.#operator.retryUntilSuccess(() => this.#admin.deleteMirror(NAME).catch(ignoring('RESOURCE_NOT_FOUND')))
  }

  /** Returns a function that describes a selected partition whose copy lacks records that the source has now. */
  #rememberEnds(): (isSelected: (log: CommittedLog) => boolean) => string | undefined {
    const ends = this.pendingLogs.map((log) => [log, log.endOffset] as const)
    return (isSelected) => {
      for (const [log, end] of ends) {
        const copied = this.#observer.copiedEndOf(log)
        if (copied < end && !log.isDeleted && isSelected(log)) return `${log.name} is copied up to ${copied} of ${end}`
      }
      return undefined
    }
  }
}
