// Repairs the damaged tier objects of the partitions on this broker, for as long as it has their records.

import { parseTierKey, type TierKey } from '../../../../src/lib/archive/keys.ts'
import { entryOf } from '../../../../src/lib/archive/manifest.ts'
import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { forEachYielding } from '../../../../src/lib/base/async.ts'
import { tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { TaskFault } from '../task-fault.ts'
import { trimAdvice } from '../trim-advice.ts'
import type { LedTier } from './led-tier.ts'
import { rebuildObject, unlessDamaged } from './object-rebuild.ts'
import type { TierContext } from './tier-context.ts'

/** Further damage is reported again by the next check that finds it. */
const REPAIRS_MAX = 10_000
const CONCURRENCY = 8

interface Repair {
  damage: Damage
  readonly object: TierKey
  readonly fault: TaskFault
  attempts: number
  dueMs: number
}

export class TierRepairs {
  readonly #context: TierContext
  readonly #replicas: ReplicaManager
  readonly #tierOf: (partition: Partition) => LedTier
  readonly #repairs = new Map<string, Repair>()

  constructor(context: TierContext, replicas: ReplicaManager, tierOf: (partition: Partition) => LedTier) {
    this.#context = context
    this.#replicas = replicas
    this.#tierOf = tierOf
  }

  /** Ignores objects that belong to no tier on this broker. */
  add(found: readonly Damage[]): void {
    for (const damage of found) this.#add(damage)
  }

  /** The objects that wait for their repair. */
  get keys(): ReadonlySet<string> {
    return new Set(this.#repairs.keys())
  }

  #add(damage: Damage): void {
    const { key } = damage
    const known = this.#repairs.get(key)
    if (known !== undefined && damage.toOffset > known.damage.toOffset) known.damage = damage
    const object = parseTierKey(key)
    if (known !== undefined || object === undefined || this.#repairs.size >= REPAIRS_MAX) return
    if (this.#replicas.partition(object.topicId, object.partition) === undefined) return
    const fault = new TaskFault(this.#context, 'repair a tier object', { key })
    this.#repairs.set(key, { damage, object, fault, attempts: 0, dueMs: -Infinity })
  }

  get problems(): string[] {
    // The backup's status reports the damage of backup-only heads, which keep no local segments.
    const isTiered = ({ partition, topicId }: TierKey) =>
      !tierHeadOf(this.#context.image(), topicId, partition).isBackupOnly
    const stuck = [...this.#repairs.values()].find(({ attempts, object }) => attempts > 1 && isTiered(object))
    if (stuck === undefined) return []
    const { damage, fault, object } = stuck
    const advice =
      'unless the leader can replace it, put it back, make a replica with its records the leader, or ' +
      trimAdvice(object, damage.toOffset)
    return [`local segments are kept, because ${damage.key} is ${damage.code}; ${fault.problems[0] ?? advice}`]
  }

  run(): Promise<void> {
    const { clock, config, timers } = this.#context
    const due = [...this.#repairs.values()].filter(({ dueMs }) => dueMs <= clock.monotonicMs())
    return forEachYielding(timers, due, CONCURRENCY, async (repair) => {
      await repair.fault.attempt(async () => {
        if (await this.#attempt(repair)) this.#repairs.delete(repair.damage.key)
      })
      repair.attempts++
      repair.dueMs = clock.monotonicMs() + config['remote.upload.interval.ms']
    })
  }

  /** Resolves with true if this replica has nothing more to do. */
  async #attempt({ damage: { key, toOffset }, object }: Repair): Promise<boolean> {
    const partition = this.#replicas.partition(object.topicId, object.partition)
    const committed = tierHeadOf(this.#context.image(), object.topicId, object.partition)
    const head = committed.isBackupOnly ? committed : partition?.log.tier.head
    if (partition === undefined || head?.root === undefined || !partition.log.isOpen) return true
    const { log } = partition
    const isLocal = toOffset > log.localLogStartOffset
    if (!isLocal && !key.endsWith('.node')) return true
    const entry =
      head.root.key === key
        ? { ref: head.root, startOffset: head.startOffset, endOffset: head.endOffset }
        : await unlessDamaged(entryOf(this.#context.loadNode, head.root, object))
    if (entry === undefined || (await rebuildObject(this.#context, log, entry.ref, key))) return true
    if (partition.leader !== undefined) this.#tierOf(partition).replacements.addDamaged(entry)
    return !isLocal
  }
}
