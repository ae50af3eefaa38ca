// Damages the disk of a broker that is running, has stopped or has crashed, also during an outage of the whole cluster.
// The only restriction is that of the fault model: no other broker's disk is damaged until this one has healed.

import type { Random } from '../../../src/ports.ts'
import { REPLICA_STATE_FILES } from '../../../src/storage/file-names.ts'
import { IDENTITY_FILE } from '../../../src/storage/properties.ts'
import { decodeReplicaState } from '../../../src/storage/replica-state.ts'
import { isDamaged } from './checkers/partition-history.ts'
import type { SimCluster } from './cluster.ts'
import { findUnhealed, flipBit, loseWrites, storedReplicas } from './disk-corruption.ts'
import type { FaultPhase } from './fault-actions.ts'
import { damageFiles, FILE_FAULTS, takeSnapshot, type DirectorySnapshot, type FileDamage } from './file-faults.ts'
import { power, unit } from './links.ts'
import type { SimNode } from './sim-node.ts'

const KINDS = [...FILE_FAULTS, 'flip', 'flip', 'truncate', 'delete', 'batchFlip', 'batchFlip', 'lostWrites'] as const
const SNAPSHOT_EVERY_MS = 2_500
const SNAPSHOTS_MAX = 6
const HEALED_CHECK_MS = 500
const STOP_WITHIN_MS = 2_000
/** How much earlier than the other brokers the damaged one may return. It exceeds a broker's session timeout. */
const HEAD_START_MS = 4_000
/** A broker exits if it loses its data directory. */
const DIRECTORY_LOST = /was removed or replaced while the broker was running/

interface Damage extends FileDamage {
  /** True if batches before the stored recovery point were lost, which recovery must report. */
  readonly isDetectable?: boolean
}

export class BrokerDiskFaults {
  readonly #cluster: SimCluster
  readonly #phase: FaultPhase
  readonly #snapshots = new Map<SimNode, DirectorySnapshot[]>()
  /** The broker whose disk has not healed yet, and its start count at the latest damage. */
  #faulty: { readonly node: SimNode; readonly startCount: number } | undefined
  /** Called after each damage. */
  onDamage: ((node: SimNode) => void) | undefined

  constructor(cluster: SimCluster, phase: FaultPhase) {
    this.#cluster = cluster
    this.#phase = phase
  }

  get faultyNode(): SimNode | undefined {
    return this.#faulty?.node
  }

  /** True until the broker has restarted, because a running process does not read all of its files. */
  get isLatent(): boolean {
    return this.#faulty !== undefined && this.#faulty.startCount === this.#faulty.node.startCount
  }

  /** Takes the snapshots for rollbacks, and notices when the faulty disk has healed, until the fault phase ends. */
  async watch(): Promise<void> {
    for (let ms = 0; !this.#phase.hasEnded; ms += HEALED_CHECK_MS) {
      if (ms % SNAPSHOT_EVERY_MS === 0) for (const node of this.#cluster.brokers) this.#takeSnapshot(node)
      this.checkHealed()
      await this.#cluster.world.sleep(HEALED_CHECK_MS)
    }
  }

  /** Describes the remaining damage. If there is none, the checkers treat the disk as healthy from now on. */
  checkHealed(): string | undefined {
    const { image, world } = this.#cluster
    const node = this.faultyNode
    if (node === undefined || node.isRetired) return undefined
    const problem = this.isLatent ? `${node.name} has not restarted` : findUnhealed(node, image!)
    if (problem !== undefined) return problem
    world.note(node.name, 'DISK HEALED')
    world.coverage.reached('a damaged disk heals')
    // Nothing repairs the files of a deleted topic.
    for (const [id, { topic }] of image!.deletedTopics) {
      if (topic.partitions.some((_, index) => isDamaged(node, { topic: topic.name, index }))) node.lostTopicIds.add(id)
    }
    node.disk.damagedPaths.clear()
    node.disk.hasLostWrites = false
    this.#faulty = undefined
    return undefined
  }

  async inject(random: Random): Promise<void> {
    const { brokers, nodes, world } = this.#cluster
    const candidate = this.faultyNode ?? pick(random, brokers)
    const down = pick(random, [[], [], [candidate], [candidate], brokers, nodes])
    const end = pick(random, ['stop', 'kill', 'losePower'] as const)
    // Brokers stop one after another, so that the last one leads every partition.
    const order =
      random.below(2) === 0
        ? down.toReversed()
        : [...down.filter((one) => one !== candidate), ...down.filter((one) => one === candidate)]
    for (const node of order) {
      node[end]()
      if (end === 'stop')
        await world.until(() => !node.isStopping || !node.isUp || this.#phase.hasEnded, STOP_WITHIN_MS)
      if (node.isUp && node.isStopping) node.kill()
      if (this.#phase.hasEnded) return node.start()
    }
    const node = this.faultyNode ?? candidate
    // Only a comparison with the other replicas can reveal the rollback of a whole disk, so outages favor it.
    this.#damage(node, down.length > 1 && random.below(4) === 0 ? 'rollBackDisk' : pick(random, KINDS), random)
    if (down.length > 1) world.coverage.reached('a disk is damaged during an outage of all brokers')
    const headStartMs = pick(random, [0, 0, HEAD_START_MS])
    for (const one of down) {
      const delayMs = 10 * power(500, unit(random)) + (one.kind === 'broker' && one !== node ? headStartMs : 0)
      this.#phase.undoAfter(delayMs, () => one.start())
    }
    // A snapshot of a stopped broker may have the marks of a clean shutdown.
    for (const one of down) if (one.kind === 'broker' && one !== node) this.#takeSnapshot(one)
  }

  #takeSnapshot(node: SimNode): void {
    const kept = this.#snapshots.get(node) ?? []
    // Keep the oldest one, which may have topics and replicas that have since been deleted.
    if (kept.length === SNAPSHOTS_MAX) kept.splice(1, 1)
    this.#snapshots.set(node, [...kept, takeSnapshot(node.disk, node.dir)])
  }

  #damage(node: SimNode, kind: (typeof KINDS)[number], random: Random): void {
    const { disk, name, startCount } = node
    const { world } = this.#cluster
    const damage = this.#apply(node, kind, random)
    if (damage === undefined) return
    world.note(name, 'DISK FAULT', damage.detail)
    if (node.isUp) world.coverage.reached('the disk of a running broker is damaged')
    disk.hasLostWrites = damage.isDetectable === true && !node.isUp && disk.damagedPaths.size === 0
    disk.wasDamaged = disk.wasFaulty = true
    disk.damagedPaths.add(damage.path)
    node.restartsAfter = (reason) => DIRECTORY_LOST.test(reason) || this.#emptyUnidentified(node, reason, random)
    this.#faulty = { node, startCount }
    this.onDamage?.(node)
  }

  /** A directory without an intact copy of its identity may be rejected. The error message advises emptying it. */
  #emptyUnidentified(node: SimNode, reason: string, random: Random): boolean {
    const { dir, disk, name } = node
    const isRejected = reason.includes(IDENTITY_FILE) || reason.includes('no record of its data directory')
    if (node !== this.faultyNode || !isRejected || hasReplicaState(node)) return false
    this.#cluster.world.note('operator', 'empties the data directory', name)
    damageFiles(disk, dir, { fault: 'wipeDisk', snapshot: new Map(), random })
    disk.damagedPaths.add(dir)
    return true
  }

  #apply(node: SimNode, fault: (typeof KINDS)[number], random: Random): Damage | undefined {
    if (fault !== 'batchFlip' && fault !== 'lostWrites') {
      const snapshot = pick(random, this.#snapshots.get(node) ?? [new Map()])
      const paths = fault.endsWith('Directory') || random.below(4) > 0 ? undefined : /[.]log$/
      return damageFiles(node.disk, node.dir, { fault, snapshot, random, paths })
    }
    const replicas = storedReplicas(node)
    if (replicas.length === 0) return undefined
    const replica = pick(random, replicas)
    const path = `${node.dir}/${replica.topic}-${replica.index}`
    const damage = { path, detail: `${fault} ${path}` }
    if (fault === 'batchFlip') return flipBit(node, replica, { endOffset: Infinity }, random) ? damage : undefined
    const loss = loseWrites(node, replica, random)
    return loss && { ...damage, ...loss }
  }
}

function hasReplicaState({ dir, disk }: SimNode): boolean {
  return REPLICA_STATE_FILES.some((name) => {
    const file = disk.peek(`${dir}/${name}`)
    return file?.rot.size === 0 && file.isReadable(0, file.size) && typeof decodeReplicaState(file.copy()) !== 'string'
  })
}

function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)]!
}
