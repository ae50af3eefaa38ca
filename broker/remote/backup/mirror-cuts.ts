// Moves the cut of each mirror's partitions forward to a boundary between the source's commits, which no hold can delay.

import { sleep } from '../../../src/base/async.ts'
import { weirError, WeirError } from '../../../src/base/error-code.ts'
import { groupByKey } from '../../../src/base/maps.ts'
import { currentBackup } from '../../../src/metadata/backup.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { isMirrored } from '../../../src/metadata/mirror.ts'
import type { CopyCut, CopyReport } from '../../../src/rpc/messages.ts'
import type { Attempt } from './attempt.ts'
import { CommitBoundary } from './commit-boundary.ts'
import type { BackupDependencies, SourceSamples } from './dependencies.ts'
import { PARTIAL_POINT_LEVEL, selectPartitions, type SelectedPartition } from './selection.ts'

/** After this long without a boundary, the copies are saved as they are, because they may be all that is left. */
const STALE_MS_MAX = 15 * 60_000
/** The last point of a shutdown must have time for four searches. */
const SEARCH_MS_MIN = 1_500
const SEARCH_MS_MAX = 30_000
const SAMPLES_PER_STEP = 8
const STEP_MS = 10
const CHECK_MS = 100
const COMMITS_MAX = 50_000

interface MirrorState {
  readonly partitions: readonly SelectedPartition[]
  /** The latest boundary of these partitions. */
  ends: readonly number[] | undefined
  /** The monotonic time since which the lack of a boundary has kept records out of the points. */
  staleSinceMs: number | undefined
}

export class MirrorCuts {
  /** Sentences for the health report about the mirrors that are saved without a boundary. */
  warnings: readonly string[] = []
  readonly #deps: BackupDependencies
  readonly #isUrgent: () => boolean
  /** Keyed by the name of the mirror. */
  #states = new Map<string, MirrorState>()

  constructor(deps: BackupDependencies, isUrgent: () => boolean) {
    this.#deps = deps
    this.#isUrgent = isUrgent
  }

  /** Call it after `Attempt.cut`. The result is keyed by topic id, and lacks the topics that are saved as they are. */
  async find(attempt: Attempt, image: MetadataImage): Promise<ReadonlyMap<string, CopyCut>> {
    const cuts = new Map<string, CopyCut>()
    if (image.featureLevel < PARTIAL_POINT_LEVEL) return cuts
    this.#follow(image)
    // The first point of a later archive cannot be partial, so waiting would leave all topics without a backup.
    const mayBeStale = currentBackup(image)?.newest !== undefined || image.remote.archives.size <= 1
    const warnings: string[] = []
    const searches = Array.from(this.#states, async ([name, state]) => {
      try {
        const ends = (state.ends = await this.#search(attempt, image, name, state))
        state.staleSinceMs = undefined
        for (const [at, { partition, topic }] of state.partitions.entries())
          if (partition === 0) cuts.set(topic.id, { ends: ends.slice(at, at + topic.partitions.length), obstacle: '' })
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        if (!mayBeStale) state.staleSinceMs = -Infinity
        const obstacle = `mirror ${name} may have copied only part of a transaction: ${error.message}`
        if (this.#deps.clock.monotonicMs() - (state.staleSinceMs ?? Infinity) >= STALE_MS_MAX)
          warnings.push(`restore points may split a transaction of mirror ${name}: ${error.message}`)
        else for (const { topic } of state.partitions) cuts.set(topic.id, { ends: [], obstacle })
      }
    })
    await Promise.all(searches)
    this.warnings = warnings
    return cuts
  }

  /** `failed` has the keys of the partitions that the uploads for `cuts` have left out. */
  noteFailures(cuts: ReadonlyMap<string, CopyCut>, failed: ReadonlySet<string>): void {
    for (const state of this.#states.values()) {
      if (state.partitions.some(({ key, topic }) => failed.has(key) && cuts.get(topic.id)?.ends.length === 0))
        state.staleSinceMs ??= this.#deps.clock.monotonicMs()
    }
  }

  #follow(image: MetadataImage): void {
    const previous = this.#states
    this.#states = new Map()
    for (const [name, partitions] of groupByKey(
      selectPartitions(image, isMirrored),
      ({ topic }) => topic.mirror!.name
    )) {
      const old = previous.get(name)
      // A new partition may lack its part of any earlier commit.
      const isSame =
        old?.partitions.length === partitions.length &&
        old.partitions.every(({ key }, at) => key === partitions[at]!.key)
      this.#states.set(name, { partitions, ends: isSame ? old.ends : undefined, staleSinceMs: old?.staleSinceMs })
    }
  }

  async #search(attempt: Attempt, image: MetadataImage, name: string, state: MirrorState): Promise<readonly number[]> {
    const { partitions, ends = partitions.map(() => 0) } = state
    const first = await attempt.reportCopies(partitions, ends)
    if (first.every(({ commits, lacksCommits }) => commits.length === 0 && !lacksCommits)) return ends
    const mirror = image.mirrors.get(name)
    if (mirror?.state !== 'active') throw weirError('INVALID_REQUEST', 'it is not running')
    const source = this.#deps.sampleSource(image, mirror, [...new Set(partitions.map(({ topic }) => topic))])
    return await this.#sample(source, new CommitBoundary(first), () => attempt.reportCopies(partitions))
  }

  async #sample(source: SourceSamples, boundary: CommitBoundary, poll: () => Promise<readonly CopyReport[]>) {
    const { clock, config, timers } = this.#deps
    const startMs = clock.monotonicMs()
    const elapsedMs = () => clock.monotonicMs() - startMs
    const limitMs = () =>
      Math.max(this.#isUrgent() ? 0 : Math.min(config['remote.upload.interval.ms'] / 2, SEARCH_MS_MAX), SEARCH_MS_MIN)
    // Closing ends the wait for a source that does not respond.
    const check = () => {
      if (elapsedMs() >= limitMs()) source.close()
      else timer = timers.after(CHECK_MS, check)
    }
    let timer = timers.after(CHECK_MS, check)
    let delay = 'its source did not respond'
    try {
      for (let count = 1; ; count = Math.min(2 * count, SAMPLES_PER_STEP)) {
        for (let left = count; left > 0; left--) boundary.addSample(await source.sample())
        const reports = await poll()
        boundary.addReports(reports)
        if (reports.some(({ lacksCommits }) => lacksCommits) || boundary.commitCount > COMMITS_MAX)
          throw weirError('REQUEST_TIMED_OUT', 'it copies too many commits to compare them')
        const ends = boundary.find()
        if (ends !== undefined) return await source.confirm().then(() => ends)
        delay = boundary.copiedSamples === 0 ? 'it did not catch up' : 'a transaction did not end'
        await sleep(timers, Math.max(STEP_MS, Math.ceil(elapsedMs() / 20)))
      }
    } catch (error) {
      if (!(error instanceof WeirError) || elapsedMs() < limitMs()) throw error
      throw weirError('REQUEST_TIMED_OUT', `${delay} within ${limitMs()} ms (see remote.upload.interval.ms)`)
    } finally {
      timers.cancel(timer)
      source.close()
    }
  }
}
