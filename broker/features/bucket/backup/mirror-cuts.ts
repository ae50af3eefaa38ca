// Moves the cut of all copies of each source forward to a boundary between its commits, which no hold can delay.

import { partitionKey, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import { sleep } from '../../../../src/lib/base/async.ts'
import { ErrorCode, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { currentBackup } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { firstLocalEpoch, hasLostOriginal, isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import type { CopyCut, CopyReport } from '../../../../src/lib/rpc/messages.ts'
import type { Attempt } from './attempt.ts'
import { CommitBoundary } from './commit-boundary.ts'
import type { BackupDependencies, SourceSamples } from './dependencies.ts'
import { UNKNOWN_CHANGE } from './log-changes.ts'
import { emptyEntry, inspectAtLeaders } from './partial-point.ts'
import { selectPartitions, sourceOf, type SelectedPartition } from './selection.ts'

/** After this long without a boundary, the copies are saved as they are, because they may be all that is left. */
const STALE_MS_MAX = 15 * 60_000
/** The last point of a shutdown must have time for four searches. */
const SEARCH_MS_MIN = 1_500
const SEARCH_MS_MAX = 30_000
const SAMPLES_PER_STEP = 8
const STEP_MS = 10
const CHECK_MS = 100
const COMMITS_MAX = 50_000

interface CutRound {
  readonly attempt: Attempt
  readonly image: MetadataImage
  /** Resolves with the entries that the round continues. */
  readonly readProgress: (keys: readonly string[]) => Promise<readonly PartitionBackup[]>
}

interface FoundCuts {
  /** Keyed by topic id. It lacks the topics that are saved as they are. */
  readonly cuts: Map<string, CopyCut>
  /** The sources that have a boundary. */
  readonly bounded: Set<string>
}

interface SourceState {
  /** Keyed by the name of the mirror. `partitions` has the same order. */
  readonly byMirror: ReadonlyMap<string, readonly SelectedPartition[]>
  readonly partitions: readonly SelectedPartition[]
  /** The latest boundary of these partitions. */
  ends: readonly number[] | undefined
  /** The monotonic time since which the lack of a boundary has kept records out of the points. */
  staleSinceMs: number | undefined
  /** False while that time may be known only to an earlier coordinator. */
  isTimeKnown: boolean
}

export class MirrorCuts {
  /** Sentences for the health report about the mirrors that are saved without a boundary. */
  warnings: readonly string[] = []
  readonly #deps: BackupDependencies
  readonly #isUrgent: () => boolean
  /** Keyed by `sourceOf`. */
  #states = new Map<string, SourceState>()

  constructor(deps: BackupDependencies, isUrgent: () => boolean) {
    this.#deps = deps
    this.#isUrgent = isUrgent
  }

  /** Call it after `Attempt.cut`. */
  async find(round: CutRound): Promise<FoundCuts> {
    const { image } = round
    const cuts = new Map<string, CopyCut>()
    const bounded = new Set<string>()
    if (!supports(image, 'partialPoints')) return { bounded, cuts }
    this.#follow(image)
    // The first point of a later archive cannot be partial, so waiting would leave all topics without a backup.
    const mayBeStale = currentBackup(image)?.newest !== undefined || image.remote.archives.size <= 1
    const warnings: string[] = []
    const searches = Array.from(this.#states, async ([source, state]) => {
      const promoted = state.ends === undefined ? await this.#findPromoted(round, source) : []
      try {
        const ends = (state.ends = await this.#search(round, state, promoted.length > 0))
        state.staleSinceMs = undefined
        state.isTimeKnown = true
        bounded.add(source)
        for (const [at, { partition, topic }] of state.partitions.entries()) {
          const count = hasLostOriginal(topic) ? 0 : topic.partitions.length
          if (partition === 0) cuts.set(topic.id, { ends: ends.slice(at, at + count), obstacle: '' })
        }
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        if (!mayBeStale || error.code === ErrorCode.POLICY_VIOLATION) state.staleSinceMs = -Infinity
        if (!state.isTimeKnown) await this.#loadTime(round, state)
        const name = [...state.byMirror.keys()].join(' or ')
        const obstacle = `mirror ${name} may have copied only part of a transaction: ${error.message}`
        for (const { topic } of promoted) cuts.set(topic.id, { ends: [], obstacle })
        if (this.#deps.clock.monotonicMs() - (state.staleSinceMs ?? Infinity) >= STALE_MS_MAX)
          warnings.push(`restore points may split a transaction of mirror ${name}: ${error.message}`)
        else for (const { topic } of state.partitions) cuts.set(topic.id, { ends: [], obstacle })
      }
    })
    await Promise.all(searches)
    this.warnings = warnings
    return { bounded, cuts }
  }

  async #loadTime({ readProgress }: CutRound, state: SourceState): Promise<void> {
    const { clock } = this.#deps
    const entries = await readProgress(state.partitions.map(({ key }) => key))
    const sinceMs = entries.reduce((least, one) => Math.min(least, one.withheldSinceMs ?? Infinity), Infinity)
    if (sinceMs < Infinity) state.staleSinceMs ??= clock.monotonicMs() - Math.max(clock.wallMs() - sinceMs, 0)
    state.isTimeKnown = true
  }

  /** Returns the promoted partitions that may have copied a commit from `source` after its latest boundary. */
  async #findPromoted({ image, readProgress }: CutRound, source: string): Promise<readonly SelectedPartition[]> {
    const promoted = selectPartitions(
      image,
      (topic) => topic.mirror?.state === 'promoted' && (sourceOf(image, topic) ?? source) === source
    )
    if (promoted.length === 0) return []
    const entries = new Map((await readProgress(promoted.map(({ key }) => key))).map((one) => [partitionKey(one), one]))
    const entryOf = (one: SelectedPartition) => entries.get(one.key) ?? emptyEntry(one)
    const changes = await inspectAtLeaders(this.#deps, promoted, entryOf)
    return promoted.filter((one) => {
      const { lastEpoch, maySplitTransaction } = entryOf(one)
      const { isUnchanged, lacksMarkers } = changes.get(one.key) ?? UNKNOWN_CHANGE
      return (
        maySplitTransaction ?? (lastEpoch < firstLocalEpoch(one.topic, one.partition) && !isUnchanged && !lacksMarkers)
      )
    })
  }

  /** `failed` has the keys of the partitions that the uploads for `cuts` have left out. */
  noteFailures(cuts: ReadonlyMap<string, CopyCut>, failed: ReadonlySet<string>): void {
    for (const state of this.#states.values()) {
      if (state.partitions.some(({ key, topic }) => failed.has(key) && Boolean(cuts.get(topic.id)?.obstacle)))
        state.staleSinceMs ??= this.#deps.clock.monotonicMs()
    }
  }

  #follow(image: MetadataImage): void {
    const previous = this.#states
    this.#states = new Map()
    const bySource = groupByKey(selectPartitions(image, isMirrored), ({ topic }) => sourceOf(image, topic) ?? '')
    for (const [source, copies] of bySource) {
      const byMirror = groupByKey(copies, ({ topic }) => topic.mirror!.name)
      const partitions = [...byMirror.values()].flat()
      const old = previous.get(source)
      // A new or resumed partition may lack its part of any earlier commit.
      const isSame =
        old?.partitions.length === partitions.length &&
        old.partitions.every(
          ({ key, topic }, at) =>
            key === partitions[at]!.key && (!hasLostOriginal(topic) || hasLostOriginal(partitions[at]!.topic))
        )
      const { isTimeKnown = false, staleSinceMs } = old ?? {}
      this.#states.set(source, { byMirror, partitions, ends: isSame ? old.ends : undefined, isTimeKnown, staleSinceMs })
    }
  }

  /** `hasOtherCommits` means that the point may also have earlier commits outside these partitions. */
  async #search(
    { attempt, image }: CutRound,
    state: SourceState,
    hasOtherCommits: boolean
  ): Promise<readonly number[]> {
    const { byMirror, partitions } = state
    const ends = state.ends ?? partitions.map(() => 0)
    const reported = await attempt.reportCopies(partitions, ends)
    const first = hasOtherCommits ? reported.map((one) => ({ ...one, lacksCommits: true })) : reported
    if (first.every(({ commits, lacksCommits }) => commits.length === 0 && !lacksCommits)) return ends
    const halted = [...byMirror.keys()].find((name) => image.mirrors.get(name)?.state !== 'active')
    if (halted !== undefined) throw weirError('INVALID_REQUEST', `mirror ${halted} is not running`)
    // Each mirror's credentials may cover only its own topics.
    const samplers = Array.from(byMirror, ([name, own]) =>
      this.#deps.sampleSource(image, image.mirrors.get(name)!, [...new Set(own.map(({ topic }) => topic))])
    )
    return await this.#sample(combine(samplers), new CommitBoundary(first), () => attempt.reportCopies(partitions))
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

function combine(samplers: readonly SourceSamples[]): SourceSamples {
  return {
    sample: async () => (await Promise.all(samplers.map((one) => one.sample()))).flat(),
    confirm: async () => {
      await Promise.all(samplers.map((one) => one.confirm()))
    },
    close: () => {
      for (const one of samplers) one.close()
    }
  }
}
