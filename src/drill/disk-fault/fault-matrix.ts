// Tracks which combinations of file kind, fault, topic kind, role and stop have been tested, and chooses the faults of
// each trial. The file kinds come from the listing of the data directory, so a new kind is tested automatically.

import { getOrCreate, groupByKey } from '../../lib/base/maps.ts'
import { groupBy } from '../../client/diagnosis/findings.ts'
import type { Random } from '../../lib/ports.ts'
import { changeOf, FAULTS, type DiskChange, type DiskHistory, type DiskImage, type FileFault } from './file-faults.ts'
import { shuffled } from './shuffle.ts'

export const STOPS = ['kill', 'clean'] as const
export type Stop = (typeof STOPS)[number]
export type TopicKind = 'plain' | 'compacted' | 'transactional' | 'internal'

/** The number of files outside the partition directories that one trial changes. */
const SHARED_FILES_PER_TRIAL = 4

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
  /** The trials in which the file of a cell existed, and all trials of each kind of stop. */
  readonly #sightings = new Map<MatrixCell | Stop, Set<number>>()

  get cells(): readonly Readonly<MatrixCell>[] {
    return [...this.#cells.keys()].sort().map((key) => this.#cells.get(key)!)
  }

  /**
   * Returns faults for untested cells, at most one per partition, and marks those cells as tested. The result is empty
   * if no untested cell is applicable.
   */
  plan(outage: Outage, random: Random): readonly DiskChange[] {
    const { current, replicas, stop, trial } = outage
    const disk = { file: 'whole disk', paths: [''], replicas }
    const shared = sharedTargets(current, replicas)
    const partitions = new Map(replicas.map((replica) => [replica, partitionTargets(current, replica)]))
    const targets = [disk, ...shared, ...[...partitions.values()].flat()]
    const cells = targets.flatMap((target) => FAULTS.flatMap((fault) => this.#cellsOf(target, fault, stop)))
    for (const seen of [stop, ...cells]) getOrCreate(this.#sightings, seen, () => new Set()).add(trial)
    const take = (from: readonly Target[], count: number) => this.#take(from, count, outage, random)
    // Spread the faults of the whole disk over the run, so that a short run includes some.
    const early = trial % 3 === 0 ? take([disk], 1) : []
    if (early.length > 0) return early
    const changes = take(shared, SHARED_FILES_PER_TRIAL)
    // A fault in a partition can hide one in a shared file, so one partition of each topic kind and role is spared.
    const spared = changes.length > 0 ? 1 : 0
    for (const group of groupBy(shuffled(replicas, random), ({ role, topic }) => `${role} ${topic}`)) {
      for (const replica of group.slice(spared)) changes.push(...take(partitions.get(replica)!, 1))
    }
    return changes.length > 0 ? changes : take([disk], 1)
  }

  /** Returns true if `trial` tested a file that exists at most stops. Temporary files would keep a run going forever. */
  hasAdvanced(trial: number): boolean {
    const count = (of: MatrixCell | Stop) => this.#sightings.get(of)!.size
    return [...this.#cells.values()].some((cell) => cell.trial === trial && 2 * count(cell) > count(cell.stop))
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

/** Returns true if `path` belongs to a segment with trimmed records. A fault in those would prove nothing. */
export function isTrimmed(path: string, { dir, logStartOffset }: FaultyReplica): boolean {
  return path.startsWith(`${dir}/`) && parseInt(path.slice(dir.length + 1), 10) < logStartOffset
}

function partitionTargets(image: DiskImage, replica: FaultyReplica): Target[] {
  const dir = `${replica.dir}/`
  const paths = [...image.keys()].filter((path) => path.startsWith(dir) && !isTrimmed(path, replica)).sort()
  const active = paths.findLast((path) => path.endsWith('.log'))
  const kindOf = (path: string) => `PARTITION/${patternOf(path.slice(dir.length))}${path === active ? ' (active)' : ''}`
  return targetsOf([dir, ...paths], kindOf, [replica])
}

function sharedTargets(image: DiskImage, replicas: readonly FaultyReplica[]): Target[] {
  const dirs = new Set(replicas.map(({ dir }) => dir))
  const paths = [...image.keys()].filter((path) => !dirs.has(path.split('/')[0]!)).sort()
  return targetsOf(paths, (path) => patternOf(path.replace(/\/.*/, '/*')), replicas)
}

/** Replaces the variable parts of a name: everything up to an offset or id, and a serial number. */
function patternOf(name: string): string {
  return name.replace(/^.*[0-9a-f]{20}/, '*').replace(/\.\d+/, '.N')
}

function targetsOf(paths: string[], kindOf: (path: string) => string, replicas: readonly FaultyReplica[]): Target[] {
  return [...groupByKey(paths, kindOf)].map(([file, ofKind]) => ({ file, paths: ofKind, replicas }))
}
