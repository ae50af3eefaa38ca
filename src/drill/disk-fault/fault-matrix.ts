// Tracks which combinations of file kind, fault, topic kind, role and stop have been tested, and chooses the faults of
// each trial. The file kinds come from the listing of the data directory, so a new kind is tested automatically.

import { getOrCreate } from '../../base/maps.ts'
import type { Random } from '../../ports.ts'
import { changeOf, FAULTS, type DiskChange, type DiskHistory, type DiskImage, type FileFault } from './file-faults.ts'
import { shuffled } from './shuffle.ts'

export const STOPS = ['kill', 'clean'] as const
export type Stop = (typeof STOPS)[number]
export type TopicKind = 'plain' | 'compacted' | 'transactional' | 'internal'

/** The number of files outside the partition directories that one trial changes. */
const SHARED_FILES_PER_TRIAL = 2

/** A replica on the faulty broker, at the time of the stop. */
export interface FaultyReplica {
  /** The name of its directory. */
  readonly dir: string
  readonly topic: TopicKind
  readonly role: 'leader' | 'follower'
  readonly logStartOffset: number
}

export interface MatrixCell extends Pick<FaultyReplica, 'topic' | 'role'> {
  readonly file: string
  readonly fault: FileFault
  readonly stop: Stop
  /** The trial that applied the fault, or undefined if none did. */
  trial: number | undefined
  /** Why the fault could not be applied. Undefined if it was applied, or if no trial has attempted it. */
  reason: string | undefined
}

/** The paths of one kind, and the replicas that depend on them. */
interface Target {
  readonly file: string
  readonly paths: readonly string[]
  readonly replicas: readonly FaultyReplica[]
}

export interface Outage extends DiskHistory {
  readonly trial: number
  readonly stop: Stop
  readonly replicas: readonly FaultyReplica[]
}

export class FaultMatrix {
  readonly #cells = new Map<string, MatrixCell>()

  get cells(): readonly Readonly<MatrixCell>[] {
    return [...this.#cells.keys()].sort().map((key) => this.#cells.get(key)!)
  }

  /**
   * Returns faults for untested cells, at most one per partition, and marks those cells as tested. The result is empty
   * if no untested cell is applicable.
   */
  plan(outage: Outage, random: Random): readonly DiskChange[] {
    const { current, replicas, trial } = outage
    const disk = { file: 'whole disk', paths: [''], replicas }
    const shared = sharedTargets(current, replicas)
    const partitions = shuffled(replicas, random).map((replica) => partitionTargets(current, replica))
    for (const target of [disk, ...shared, ...partitions.flat()]) {
      for (const fault of FAULTS) this.#cellsOf(target, fault, outage.stop)
    }
    const take = (targets: readonly Target[], count: number) => this.#take(targets, count, outage, random)
    // Spread the faults of the whole disk over the run, so that a short run includes some.
    const early = trial % 3 === 0 ? take([disk], 1) : []
    if (early.length > 0) return early
    const changes = partitions.flatMap((targets) => take(targets, 1))
    // A fault in a shared file can hide one in a partition, and the reverse, so most partitions must be untouched.
    if (changes.length <= replicas.length / 4) changes.push(...take(shared, SHARED_FILES_PER_TRIAL))
    return changes.length > 0 ? changes : take([disk], 1)
  }

  #take(targets: readonly Target[], count: number, outage: Outage, random: Random): DiskChange[] {
    const changes: DiskChange[] = []
    for (const target of shuffled(targets, random)) {
      const change = this.#nextChange(target, outage, random)
      if (change !== undefined) changes.push(change)
      if (changes.length === count) break
    }
    return changes
  }

  #nextChange(target: Target, outage: Outage, random: Random): DiskChange | undefined {
    for (const fault of shuffled(FAULTS, random)) {
      const untested = this.#cellsOf(target, fault, outage.stop).filter(({ trial }) => trial === undefined)
      if (untested.length === 0) continue
      for (const path of shuffled(target.paths, random)) {
        const change = changeOf(fault, path, outage, random)
        for (const cell of untested) cell.reason = typeof change === 'string' ? change : undefined
        if (typeof change === 'string') continue
        for (const cell of untested) cell.trial = outage.trial
        return change
      }
    }
    return undefined
  }

  #cellsOf({ file, replicas }: Target, fault: FileFault, stop: Stop): MatrixCell[] {
    return replicas.map(({ role, topic }) =>
      getOrCreate(this.#cells, [file, fault, topic, role, stop].join('\n'), () => ({
        file,
        fault,
        topic,
        role,
        stop,
        trial: undefined,
        reason: undefined
      }))
    )
  }
}

function partitionTargets(image: DiskImage, replica: FaultyReplica): Target[] {
  const dir = `${replica.dir}/`
  // A fault in records that have been trimmed would prove nothing.
  const isTrimmed = (path: string) => parseInt(path.slice(dir.length), 10) < replica.logStartOffset
  const paths = [...image.keys()].filter((path) => path.startsWith(dir) && !isTrimmed(path)).sort()
  const active = paths.findLast((path) => path.endsWith('.log'))
  const kindOf = (path: string) => `PARTITION/${patternOf(path.slice(dir.length))}${path === active ? ' (active)' : ''}`
  return targetsOf([dir, ...paths], kindOf, [replica])
}

function sharedTargets(image: DiskImage, replicas: readonly FaultyReplica[]): Target[] {
  const dirs = new Set(replicas.map(({ dir }) => dir))
  const paths = [...image.keys()].filter((path) => !dirs.has(path.split('/')[0]!)).sort()
  return targetsOf(paths, (path) => patternOf(path.replace(/\/.*/, '/*')), replicas)
}

/** Replaces the offsets and ids in a name, together with everything before them. */
function patternOf(name: string): string {
  return name.replace(/^.*[0-9a-f]{20}/, '*')
}

function targetsOf(paths: string[], kindOf: (path: string) => string, replicas: readonly FaultyReplica[]): Target[] {
  const kinds = new Map<string, string[]>()
  for (const path of paths) getOrCreate(kinds, kindOf(path), () => []).push(path)
  return [...kinds].map(([file, ofKind]) => ({ file, paths: ofKind, replicas }))
}
