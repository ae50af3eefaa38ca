// What an operator does to the data directories of brokers: copies, clones, unmounts, swaps and restores them. A disk
// counts as faulty only if its directory may lack records afterward, so the other operations relax no check.

import type { TopicImage } from '../../../src/lib/metadata/image.ts'
import { CLEAN_SHUTDOWN_FILE } from '../../../src/lib/storage/file-names.ts'
import { IDENTITY_FILE } from '../../../src/lib/storage/properties.ts'
import type { Random } from '../../../src/lib/ports.ts'
import type { BrokerDiskFaults } from './broker-disk-faults.ts'
import type { DataLosses } from './checkers/data-losses.ts'
import { hasReturned } from './checkers/partition-history.ts'
import { findDisplacement } from './checkers/verdicts.ts'
import type { SimCluster } from './cluster.ts'
import type { FaultPhase } from './fault-actions.ts'
import { addLeftovers, directoryFrom, takeSnapshot } from './file-faults.ts'
import { power, unit } from './links.ts'
import type { OperatorFault } from './plan.ts'
import { SimDirectory } from './sim-directory.ts'
import type { SimNode } from './sim-node.ts'

/** Exceeds drain.timeout.ms. */
const STOP_WITHIN_MS = 6_000
const SERVING_WITHIN_MS = 4_000
const SECOND_PASS_WITHIN_MS = 6_000
const DUPLICATE = 'is already active'

interface OperatorContext {
  readonly cluster: SimCluster
  readonly phase: FaultPhase
  readonly disks: BrokerDiskFaults
  readonly losses: DataLosses
}

/** Runs one operation, using that fault's own random stream. */
export class OperatorFaults {
  readonly #cluster: SimCluster
  readonly #phase: FaultPhase
  readonly #disks: BrokerDiskFaults
  readonly #losses: DataLosses
  readonly #random: Random

  constructor({ cluster, disks, losses, phase }: OperatorContext, random: Random) {
    this.#cluster = cluster
    this.#phase = phase
    this.#disks = disks
    this.#losses = losses
    this.#random = random
  }

  run(fault: OperatorFault): Promise<void> {
    return this.#disks.withHost(this.#random, async (host) => {
      // Otherwise, frequent faults would leave few records to lose.
      if (this.#random.below(4) > 0) await this.#cluster.world.until(() => this.#cluster.isFullyUp, SERVING_WITHIN_MS)
      switch (fault) {
        case 'copyDirectories':
          return this.#copy(host)
        case 'cloneBroker':
          return this.#clone(this.#pick(host))
        case 'unmountVolumes':
          return this.#unmount(this.#pick([host, this.#cluster.brokers]))
        case 'swapVolumes':
          return this.#swap(this.#pick(host))
        case 'restoreHost':
          return this.#restore(host)
      }
    })
  }

  /** Moves directories to new volumes. With two passes, the second one deletes nothing, like rsync without --delete. */
  async #copy(host: readonly SimNode[]): Promise<void> {
    const { brokers, world } = this.#cluster
    const nodes = this.#pick([host, brokers])
    const firstPasses = nodes.map(({ dir, disk }) => takeSnapshot(disk, dir))
    const hasTwoPasses = this.#random.below(4) > 0
    const segments = () => nodes.flatMap(segmentPaths)
    const copied = segments()
    const hasLeftover = () => new Set([...segments(), ...copied]).size > segments().length
    if (hasTwoPasses) await world.until(hasLeftover, SECOND_PASS_WITHIN_MS, 500 + this.#duration() / 2)
    if (!(await this.#takeDown(nodes, this.#pick(['stop', 'stop', 'stop', 'kill'])))) return
    for (const [index, node] of nodes.entries()) {
      const { dir, disk, name } = node
      // After a crash, a leftover cannot be told from a file that the broker has just written.
      const isClean = disk.peek(`${dir}/${CLEAN_SHUTDOWN_FILE}`) !== undefined
      const copy = directoryFrom(takeSnapshot(disk, dir))
      const leftovers = hasTwoPasses && (isClean || host.includes(node)) ? addLeftovers(copy, firstPasses[index]!) : []
      disk.mount(dir, copy)
      world.note(name, 'COPIED', leftovers.join(' '))
      if (leftovers.length > 0 && !isClean) {
        disk.mayBeCorrupt = true
        this.#disks.record(node, { path: dir, detail: 'leftovers after a crash' })
      }
      if (leftovers.some((path) => path.endsWith('.log'))) world.coverage.reached('a copy has leftover segments')
    }
    this.#disks.restart(nodes, nodes, this.#random)
  }

  /** Runs a second broker with the same id on a copy of the directory, as when a replaced machine boots again. */
  async #clone(node: SimNode): Promise<void> {
    const { world } = this.#cluster
    if (this.#phase.hasEnded) return
    const wasStopped = this.#random.below(3) > 0
    if (wasStopped && !(await this.#takeDown([node], 'stop'))) return
    const { dir, disk, startCount } = node
    const copy = directoryFrom(takeSnapshot(disk, dir))
    node.start()
    await world.until(() => node.isServing, SERVING_WITHIN_MS)
    await world.sleep(this.#duration())
    if (this.#phase.hasEnded) return
    const clone = this.#cluster.addClone(node)
    clone.disk.mount(dir, copy)
    clone.disk.markDamaged(dir)
    clone.disk.isOutdated = node.hasServedSince(startCount)
    for (const one of [node, clone]) one.restartReasons.add(DUPLICATE)
    // A copy of a damaged directory may be unusable.
    if (disk.wasDamaged) clone.excusesFailure = () => true
    this.#watchRegistrations(node, clone)
    clone.start()
    world.coverage.reached('two processes have the same broker id')
    await this.#undoAfter(500 + this.#duration(), () => this.#cluster.retire(clone))
  }

  /** A clone may take over while the original is away. From then on, either directory can lack records. */
  #watchRegistrations(node: SimNode, clone: SimNode): void {
    const { world } = this.#cluster
    const check = world.onSettled
    let before = this.#cluster.image!
    world.onSettled = (name) => {
      const image = this.#cluster.image!
      const now = image === before ? undefined : image.brokers.get(node.id)
      if (now?.address === clone.address && now.epoch !== before.brokers.get(node.id)?.epoch) {
        const problem = findDisplacement(before, image, clone)
        if (problem !== undefined) world.fail('verdicts', problem)
        clone.disk.isOutdated &&= before.brokers.get(node.id)?.address === node.address
        this.#disks.record(node, { path: node.dir, detail: `${clone.name} has taken over` })
        world.coverage.reached('a clone takes over from its original')
      }
      before = image
      check?.(name)
    }
  }

  /** Starts brokers on their empty mount points, and later on their volumes again. */
  async #unmount(nodes: readonly SimNode[]): Promise<void> {
    if (!(await this.#takeDown(nodes))) return
    const findIntact = nodes.map((node) => this.#losses.setAside(node))
    const volumes = nodes.map(({ dir, disk }) => disk.mount(dir, new SimDirectory()))
    for (const node of nodes) {
      this.#disks.record(node, { path: node.dir, detail: 'unmounted', isOutdated: true })
      node.start()
    }
    const unmountedMs = 1_000 + this.#duration()
    if (this.#random.below(2) === 0) {
      this.#phase.undoAfter(unmountedMs - 500, () => nodes.forEach((node) => node.stop()))
    }
    await this.#undoAfter(unmountedMs, () => {
      for (const [index, node] of nodes.entries()) {
        node.kill()
        node.disk.mount(node.dir, volumes[index]!)
        this.#disks.record(node, { path: node.dir, detail: 'remounted' })
      }
      for (const [index, { disk }] of nodes.entries()) disk.intactLogs = findIntact[index]!()
      if (nodes.some(({ disk }) => disk.intactLogs.size > 0))
        this.#cluster.world.coverage.reached('a volume returns to a partition without a leader')
      this.#disks.restart(nodes, nodes, this.#random)
    })
    // Further damage would excuse a partition that ignores its returned volumes.
    const isWaiting = ({ id: topicId, partitions }: TopicImage) =>
      partitions.some(
        ({ leader }, index) => leader === -1 && nodes.some((node) => hasReturned(node, { topicId, index }))
      )
    const isDone = () => this.#phase.hasEnded || ![...this.#cluster.image!.topics.values()].some(isWaiting)
    await this.#cluster.world.until(isDone, Infinity, 100)
  }

  /** Starts two brokers on each other's volumes. Both must refuse to run, and lose nothing. */
  async #swap(first: SimNode): Promise<void> {
    const { brokers, world } = this.#cluster
    const second = this.#pick(brokers.filter((node) => node !== first))
    const nodes = [first, second]
    if (nodes.some(({ dir, disk }) => disk.damagedPaths.size > 0 || !disk.peek(`${dir}/${IDENTITY_FILE}`))) return
    if (!(await this.#takeDown(nodes))) return
    const exchange = () => {
      first.disk.mount(first.dir, second.disk.mount(second.dir, first.disk.peekDirectory(first.dir)!))
      world.note('operator', 'swaps volumes', `${first.name} ${second.name}`)
    }
    exchange()
    for (const node of nodes) {
      // The checkers cannot inspect a volume that is mounted elsewhere.
      node.disk.damagedPaths.add(node.dir)
      node.excusesFailure = (reason) => reason.includes('belongs to node.id')
      node.start()
    }
    await this.#undoAfter(this.#duration(), () => {
      for (const node of nodes) {
        if (node.isServing) world.fail('verdicts', `V4: ${node.name} serves the volume of another broker`)
        node.kill()
        node.excusesFailure = undefined
        node.disk.damagedPaths.clear()
      }
      exchange()
      this.#disks.restart(nodes, nodes, this.#random)
    })
  }

  /** Restores all directories of a host from one snapshot, which may predate a restart. */
  async #restore(host: readonly SimNode[]): Promise<void> {
    const { brokers, nodes, world } = this.#cluster
    const isCold = this.#random.below(3) === 0
    if (isCold && !(await this.#takeDown(host, 'stop'))) return
    const snapshots = host.map(({ dir, disk, startCount }) => ({ files: takeSnapshot(disk, dir), startCount }))
    if (isCold) for (const node of host) node.start()
    await world.sleep(500 + this.#duration())
    const down = this.#pick([host, brokers, brokers, nodes])
    const end = this.#pick(['stop', 'kill', 'kill', 'losePower'])
    // The brokers that fail last stay eligible, and so are trusted most.
    const others = down.filter((node) => node.kind === 'broker' && !host.includes(node))
    if (!(await this.#takeDown(others, end))) return
    await world.sleep(this.#pick([0, 50, 200]))
    if (!(await this.#takeDown(down, end))) return
    for (const [index, node] of host.entries()) {
      const { files, startCount } = snapshots[index]!
      node.disk.mount(node.dir, directoryFrom(files))
      this.#disks.record(node, { path: node.dir, detail: 'restored', isOutdated: node.hasServedSince(startCount) })
    }
    if (host.length > 1) world.coverage.reached('several brokers of a host are restored together')
    this.#disks.restart(down, host, this.#random, this.#random.below(4) > 0)
  }

  /** Resolves with true once all nodes are down, or with false if the faults have ended and the nodes keep running. */
  async #takeDown(nodes: readonly SimNode[], end = this.#pick(['stop', 'kill', 'losePower'] as const)) {
    if (this.#phase.hasEnded) return false
    for (const node of nodes) node[end]()
    const stopping = new Set(nodes.map(({ lifetime }) => lifetime))
    const findStopping = () => nodes.filter((node) => node.isUp && node.isStopping && stopping.has(node.lifetime))
    this.#phase.undoAfter(STOP_WITHIN_MS, () => findStopping().forEach((node) => node.kill()))
    await this.#cluster.world.until(() => findStopping().length === 0, Infinity)
    if (this.#phase.hasEnded) return false
    // The end of another fault may have started a node again.
    for (const node of nodes) if (node.isUp) node.kill()
    return true
  }

  #undoAfter(ms: number, undo: () => void): Promise<void> {
    return new Promise((resolve) => this.#phase.undoAfter(ms, () => resolve(undo())))
  }

  /** Returns a log-uniform duration from 200 ms to 5 s, so that some operations outlast a broker's session. */
  #duration(): number {
    return 200 * power(25, unit(this.#random))
  }

  #pick<const T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!
  }
}

function segmentPaths({ dir, disk }: SimNode): readonly string[] {
  const paths = disk.names(dir).flatMap((log) => disk.names(`${dir}/${log}`).map((name) => `${dir}/${log}/${name}`))
  return paths.filter((path) => path.endsWith('.log'))
}
