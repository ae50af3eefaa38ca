// What the operator of a failback seed does with one mirror, from its creation to the removal of the old primary's data.
// Apart from the trial commit, these are the steps of the migration guide.

import type { Admin, MirrorProblem, MirrorPromotion } from '../../../../../src/client/types.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { drawTierSettings } from '../bucket/bucket-plan.ts'
import { GroupOffsets } from '../group-offsets.ts'
import { ignoreUnknownTopic, ignoring, Operator } from '../operator.ts'
import type { Swarm } from '../swarm.ts'
import { readOffsets, type PromotionResult } from './audit.ts'
import { GROUP, QUEUE } from './ledgers.ts'

const NAME = 'standby'
const GROUP_DIFFERENCE = `group:${GROUP}`
const CAUGHT_UP_WITHIN_MS = 60_000
/** Covers the faults, a straggler, and the sessions and locks of applications that could not close. */
const PROMOTED_WITHIN_MS = 120_000

export interface Side {
  readonly swarm: Swarm
  readonly admin: Admin
}

export class Standby {
  readonly #source: Side
  readonly #target: Side
  readonly #operator: Operator
  /** When the last status request began that has reported the mirror as caught up. */
  #caughtUpMs = -Infinity
  #hasTrialCommit = false
  /** True once a promotion has succeeded without any reported difference. */
  hadNoObjections = false

  constructor(source: Side, target: Side) {
    this.#source = source
    this.#target = target
    this.#operator = new Operator(target.swarm, target.admin)
  }

  create(): Promise<void> {
    const { admin, swarm } = this.#target
    const bootstrap = this.#source.swarm.cluster.brokers.map(({ kafkaAddress }) => kafkaAddress)
    return this.#operator.retryUntilSuccess(async () => {
      if (!swarm.cluster.image!.mirrors.has(NAME)) await admin.createMirror({ name: NAME, source: { bootstrap } })
    })
  }

  /** A mirror does not copy the settings of the tier. */
  async enableTiering(random: Random): Promise<void> {
    const { admin, swarm } = this.#target
    await swarm.world.sleep(random.below(swarm.plan.faultsMs))
    for (const name of swarm.topics) {
      const set = drawTierSettings(random)
      await this.#operator.retryUntilSuccess(() => admin.alterConfigs({ scope: 'topic', name }, { set }))
    }
  }

  /** Resolves with the reason why the mirror has not caught up, if there is one. */
  async findLag(): Promise<string | undefined> {
    const { admin, swarm } = this.#target
    const beganMs = swarm.world.nowMs
    const status = await admin.describeMirror(NAME).catch(swarm.note)
    if (status?.caughtUp !== true) return status?.reason ?? 'the request has failed'
    if (status.state !== 'promoted') this.#caughtUpMs = Math.max(this.#caughtUpMs, beganMs)
    return undefined
  }

  expectCaughtUp(): Promise<void> {
    return this.#target.swarm.expectNo('F6: the standby has caught up', CAUGHT_UP_WITHIN_MS, () => this.findLag())
  }

  /** Commits any offset for the group, as a consumer does that is tried out on the standby. */
  async commitOnTrial(random: Random): Promise<void> {
    const { swarm } = this.#target
    const log = swarm.recorder.liveLogs.find(({ identity }) => identity.topic === swarm.topics[0])!
    const offset = random.below(2) === 0 ? log.endOffset : random.below(log.endOffset + 1)
    swarm.world.note('admin', 'trial commit', `${log.name}@${offset}`)
    this.#hasTrialCommit = true
    await this.#operator.retryUntilSuccess(() => new GroupOffsets(swarm).commit(GROUP, log, '', offset))
    // Until the group commits at the source again, it looks like one that has moved early, as the manual allows.
    const source = this.#source.swarm
    const seen = new Set<number>()
    await source.expectNo('the group commits again', CAUGHT_UP_WITHIN_MS, async () => {
      const offsets = await readOffsets(source).catch(source.note)
      for (const one of offsets ?? []) if (one.partition === log.identity.partition) seen.add(one.offset)
      return seen.size > 1 ? undefined : log.name
    })
  }

  /** Promotes without force. Only a difference that the operator has caused is accepted or repaired. */
  async promote(random: Random): Promise<PromotionResult> {
    const { admin, swarm } = this.#target
    const accept: string[] = []
    await swarm.expectNo('F6: the standby is promoted', PROMOTED_WITHIN_MS, async () => {
      let blockers: readonly MirrorProblem[] = []
      try {
        swarm.world.note('admin', 'promotion', accept.join())
        const promotion = await admin.promoteMirror(NAME, { accept, waitMs: 0, onBlocked: (all) => (blockers = all) })
        this.#count(promotion)
        return undefined
      } catch (error) {
        swarm.note(error)
        swarm.world.note('admin', 'promotion fails', String(error))
        if (this.#hasTrialCommit && blockers.some(({ name }) => name === GROUP_DIFFERENCE)) {
          swarm.world.coverage.reached('failback: a promotion is refused after a trial commit')
          if (random.below(2) === 0) accept.push(GROUP_DIFFERENCE)
          else await deleteGroup(this.#operator)
          this.#hasTrialCommit = false
        }
        return String(error)
      }
    })
    return { keptUntilMs: Infinity, isGroupAccepted: accept.length > 0 }
  }

  #count({ warnings }: MirrorPromotion): void {
    const { world } = this.#target.swarm
    const names = warnings.flatMap(({ effect, name }) => (name === undefined ? [] : `${name} (${effect})`))
    world.note('admin', 'promoted', warnings.map(({ message }) => message).join('; '))
    this.hadNoObjections = names.length === 0
    world.coverage.reached(`failback: a promotion ${names.length === 0 ? 'has no objections' : `reports ${names[0]}`}`)
  }

  async force(): Promise<PromotionResult> {
    const { admin, swarm } = this.#target
    swarm.world.note('admin', 'forced promotion', `caught up as of ${this.#caughtUpMs.toFixed(0)} ms`)
    await this.#operator.retryUntilSuccess(() => admin.promoteMirror(NAME, { force: true }))
    swarm.world.coverage.reached('failback: a promotion is forced')
    return { keptUntilMs: this.#caughtUpMs, isGroupAccepted: false }
  }

  delete(): Promise<void> {
    const { admin } = this.#target
    return this.#operator.retryUntilSuccess(() => admin.deleteMirror(NAME).catch(ignoring('RESOURCE_NOT_FOUND')))
  }

  /** Deletes the topics and groups of the old primary. */
  async clearSource(topics: readonly string[]): Promise<void> {
    const { admin, swarm } = this.#source
    const operator = new Operator(swarm, admin)
    await operator.retryUntilSuccess(() => admin.deleteQueue(QUEUE).catch(ignoring('GROUP_ID_NOT_FOUND')))
    await deleteGroup(operator)
    for (const topic of topics)
      await operator.retryUntilSuccess(() => admin.deleteTopic(topic).catch(ignoreUnknownTopic))
  }
}

function deleteGroup(operator: Operator): Promise<void> {
  return operator.retryUntilSuccess(() => operator.admin.deleteGroup(GROUP).catch(ignoring('GROUP_ID_NOT_FOUND')))
}
