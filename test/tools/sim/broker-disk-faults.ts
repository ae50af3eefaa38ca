// Damages the disks of a host whose brokers are running, have stopped or have crashed, also during a full outage.
// The only restriction is that of the fault model: no other host is damaged until this one has healed.

import type { Random } from '../../../src/lib/ports.ts'
import { REPLICA_STATE_FILES } from '../../../src/lib/storage/file-names.ts'
import { IDENTITY_FILE } from '../../../src/lib/storage/properties.ts'
import { decodeReplicaState } from '../../../src/lib/storage/replica-state.ts'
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
  /** See `SimDisk.isOutdated`. */
  readonly isOutdated?: boolean
}

export class BrokerDiskFaults {
  readonly #cluster: SimCluster
  readonly #phase: FaultPhase
  readonly #snapshots = new Map<SimNode, DirectorySnapshot[]>()
  /** The brokers whose disks have not healed yet, each with its start count at the latest damage. */
  readonly #faulty = new Map<SimNode, number>()
  #isReserved = false
  /** Called after each damage. */
  onDamage: ((node: SimNode) => void) | undefined

  constructor(cluster: SimCluster, phase: FaultPhase) {
    this.#cluster = cluster
    this.#phase = phase
  }

  get faultyNodes(): readonly SimNode[] {
    return [...this.#faulty.keys()]
  }

  /** True until the broker has restarted, because a running process does not read all of its files. */
  isLatent(node: SimNode): boolean {
    return this.#faulty.get(node) === node.startCount
  }

  /** Runs `act` with the brokers of a host that may be damaged, if there is one. No other damage occurs meanwhile. */
  async withHost(random: Random, act: (host: readonly SimNode[]) => Promise<void>): Promise<void> {
    const host = this.#hostToDamage(pick(random, this.#cluster.brokers))
    if (host.length === 0 || host.some(({ isRetired }) => isRetired)) return
    this.#isReserved = true
    await act(host)
    this.#isReserved = false
  }

  /** Returns the brokers on the faulty host, or else on that of `candidate`. Returns none if no damage is allowed. */
  #hostToDamage(candidate: SimNode): readonly SimNode[] {
    const { faultyNodes } = this
    const host = this.#cluster.nodesBeside(faultyNodes[0] ?? candidate).filter(({ kind }) => kind === 'broker')
    return !this.#isReserved && faultyNodes.every((node) => host.includes(node)) ? host : []
  }

  /** Takes the snapshots for rollbacks, and notices when the faulty disk has healed, until the fault phase ends. */
  async watch(): Promise<void> {
    for (let ms = 0; !this.#phase.hasEnded; ms += HEALED_CHECK_MS) {
      if (ms % SNAPSHOT_EVERY_MS === 0) for (const node of this.#cluster.brokers) this.#takeSnapshot(node)
      if (!this.#isReserved) this.checkHealed()
      await this.#cluster.world.sleep(HEALED_CHECK_MS)
    }
  }

  /** Describes the remaining damage. The checkers treat each disk without any as healthy from now on. */
  checkHealed(): string | undefined {
    return this.faultyNodes.map((node) => this.#checkHealed(node)).find((problem) => problem !== undefined)
  }

  #checkHealed(node: SimNode): string | undefined {
    const { image, world } = this.#cluster
    if (node.isRetired) return undefined
    const problem = this.isLatent(node) ? `${node.name} has not restarted` : findUnhealed(node, image!)
    if (problem !== undefined) return problem
    world.note(node.name, 'DISK HEALED')
    world.coverage.reached('a damaged disk heals')
    // Nothing repairs the files of a deleted topic.
    for (const [id, { topic }] of image!.deletedTopics) {
      if (topic.partitions.some((_, index) => isDamaged(node, { topic: topic.name, index }))) node.lostTopicIds.add(id)
    }
    node.disk.damagedPaths.clear()
    node.disk.intactLogs = new Set()
    node.disk.hasLostWrites = node.disk.isOutdated = false
    this.#faulty.delete(node)
    return undefined
  }

  async inject(random: Random): Promise<void> {
    const { brokers, nodes, world } = this.#cluster
    const candidate = this.faultyNodes[0] ?? pick(random, brokers)
    const host = this.#hostToDamage(candidate)
    if (host.length === 0) return
    const down = pick(random, [[], [], host, host, brokers, nodes])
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
    const victims = this.#hostToDamage(candidate)
    const isOutage = down.length > host.length
    // Only a comparison with the other replicas can reveal the rollback of a whole disk, so outages favor it.
    const kind = isOutage && random.below(4) === 0 ? 'rollBackDisk' : pick(random, KINDS)
    for (const node of victims) {
      const damage = this.#apply(node, kind, random)
      if (damage === undefined) continue
      node.disk.mayBeCorrupt = true
      this.record(node, damage)
    }
    if (isOutage) world.coverage.reached('a disk is damaged during an outage of all brokers')
    this.restart(down, victims, random)
    // A snapshot of a stopped broker may have the marks of a clean shutdown.
    for (const one of down) if (one.kind === 'broker' && !victims.includes(one)) this.#takeSnapshot(one)
  }

  /** Starts nodes after random delays. The brokers in `early` may get a head start. */
  restart(
    nodes: readonly SimNode[],
    early: readonly SimNode[],
    random: Random,
    hasHeadStart = pick(random, [false, false, true])
  ): void {
    const headStartMs = hasHeadStart ? HEAD_START_MS : 0
    for (const node of nodes) {
      const delayMs =
        10 * power(500, unit(random)) + (node.kind === 'broker' && !early.includes(node) ? headStartMs : 0)
      if (!this.#phase.hasEnded) this.#phase.undoAfter(delayMs, () => node.start())
    }
  }

  #takeSnapshot(node: SimNode): void {
    // The operator may have mounted another volume.
    if (this.#isReserved) return
    const kept = this.#snapshots.get(node) ?? []
    // Keep the oldest one, which may have topics and replicas that have since been deleted.
    if (kept.length === SNAPSHOTS_MAX) kept.splice(1, 1)
    this.#snapshots.set(node, [...kept, takeSnapshot(node.disk, node.dir)])
  }

  /** Marks the disk of a broker as faulty until it has healed. */
  record(node: SimNode, damage: Damage): void {
    const { disk, name, startCount } = node
    const { brokers, world } = this.#cluster
    world.note(name, 'DISK FAULT', damage.detail)
    if (node.isUp) world.coverage.reached('the disk of a running broker is damaged')
    disk.hasLostWrites = damage.isDetectable === true && !node.isUp && disk.damagedPaths.size === 0
    disk.isOutdated = damage.isOutdated === true
    disk.markDamaged(damage.path)
    for (const one of brokers) one.disk.intactLogs = new Set()
    node.restartsAfter = (reason) => DIRECTORY_LOST.test(reason) || this.#emptyUnidentified(node, reason)
    this.#faulty.set(node, startCount)
    this.onDamage?.(node)
  }

  /** A directory without an intact copy of its identity may be rejected. The error message advises emptying it. */
  #emptyUnidentified(node: SimNode, reason: string): boolean {
    const { dir, disk, name } = node
    const isRejected = reason.includes(IDENTITY_FILE) || reason.includes('no record of its data directory')
    if (!this.#faulty.has(node) || !isRejected || hasReplicaState(node)) return false
    this.#cluster.world.note('operator', 'empties the data directory', name)
    damageFiles(disk, dir, { fault: 'wipeDisk', snapshot: new Map(), random: this.#cluster.world.random })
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
