// Reads the batches of the latest round and of the tiers in the background: new objects after each round, and all
// objects once per retention period. A scan can outlast its round, so it only names suspects, which the verifier confirms.
//
// A scan can take days. It waits out a failure of the bucket, and stores its position for the next coordinator.

import { sequenceOfBackupKey } from '../../../../src/lib/archive/backup/keys.ts'
import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { originalKey } from '../../../../src/lib/archive/duplicates.ts'
import { archiveIdOf, parseTierKey } from '../../../../src/lib/archive/keys.ts'
import { damageCodeOf, ObjectChecks, type Batches } from '../../../../src/lib/archive/object-checks.ts'
import { PART_BYTES_MAX } from '../../../../src/lib/archive/segment-writer.ts'
import { walkRound, walkTier, type Needed, type Walk } from '../../../../src/lib/archive/walk.ts'
import { sleep } from '../../../../src/lib/base/async.ts'
import { byText } from '../../../../src/lib/base/compare.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { backoffMs, retry } from '../../../../src/lib/base/retry.ts'
import { currentBackup, upkeepOf } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { changedHeads, currentArchive, NO_REMOTE, tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import { crc32c } from '../../../../src/lib/records/crc32c.ts'
import { isObsolete } from '../backup-segments.ts'
import type { BackupDependencies } from './dependencies.ts'
import { problemOf } from './problems.ts'
import { RequestBudget } from './request-budget.ts'
import { sweepPeriodMs, SWEEPS_PER_RETENTION } from './sweeper.ts'
import type { BackupVerifier } from './verifier.ts'

/** Shorter pauses are saved up, and longer ones are split, so that a change of the budget or the coordinator applies. */
const PAUSE_MS = 1_000

type Step = 'scanAll' | 'scanNew'

interface Progress {
  /** The last finished piece: `pack/KEY`, and later `tier/PARTITION END_OFFSET`. The names ascend as text. */
  cursor: string
  /** A wall clock time, or -1 once a part may have been left out. */
  startMs: number
}

export class ContentScan {
  readonly #deps: BackupDependencies
  readonly #verifier: BackupVerifier
  readonly #budget: RequestBudget
  /** The objects that this metadata reaches are not new. */
  #known: MetadataImage | undefined
  readonly #onRead: (step: Step, error?: ObjectStoreError) => void
  #scannedMs = -Infinity
  #storedMs = -Infinity

  constructor(
    deps: BackupDependencies,
    verifier: BackupVerifier,
    onRead: (step: Step, error?: ObjectStoreError) => void
  ) {
    this.#onRead = onRead
    this.#deps = deps
    this.#verifier = verifier
    this.#budget = new RequestBudget(deps, 1 / 2)
  }

  /** Does nothing unless a scan is due. Rejects with WeirError or ObjectStoreError. */
  async scanAll(): Promise<void> {
    const { clock } = this.#deps
    const image = this.#deps.image()
    const startMs = clock.monotonicMs()
    if (currentBackup(image) === undefined) return
    const { needsScan } = this.#verifier
    if (startMs - this.#scannedMs < (needsScan ? 1 : SWEEPS_PER_RETENTION) * sweepPeriodMs(this.#deps)) return
    this.#known ??= image
    const { scanCursor, scanStartMs } = upkeepOf(currentBackup(image))
    const cursor = !needsScan && scanCursor.startsWith(this.#bucketTag) ? scanCursor.slice(this.#bucketTag.length) : ''
    const progress = { cursor, startMs: cursor === '' ? Math.floor(clock.wallMs()) : scanStartMs }
    const spentMs = progress.startMs < 0 ? 0 : Math.max(clock.wallMs() - progress.startMs, 0)
    this.#storedMs = startMs
    await this.#scan(image, undefined, progress)
    if (scanCursor !== '' || this.#storedMs > startMs) await this.#store({ cursor: '', startMs: -1 })
    if (progress.startMs >= 0) this.#verifier.contentScanned(progress.startMs)
    this.#scannedMs = startMs - spentMs
  }

  /** Rejects with WeirError or ObjectStoreError. */
  async scanNew(): Promise<void> {
    const image = this.#deps.image()
    if (this.#known === undefined || latestSequence(image) === latestSequence(this.#known)) return
    await this.#scan(image, this.#known, { cursor: '', startMs: -1 })
    this.#known = image
  }

  async #scan(image: MetadataImage, known: MetadataImage | undefined, progress: Progress): Promise<void> {
    const { archives, clock, config, pause, suspects } = this.#deps
    const skips = (key: string) => {
      if (!this.#isAbsent(key)) return known !== undefined && isKnown(known, key)
      progress.startMs = -1
      return true
    }
    const get = this.#patientReader(known === undefined ? 'scanAll' : 'scanNew')
    const bucketOf = (id: string) => ({ get, listSizes: (prefix: string) => archives.bucketOf(id).listSizes(prefix) })
    const duplicates: Walk['duplicates'] = {
      archiveId: currentArchive(image)?.id ?? '',
      onDamage: ({ key }) => {
        suspects.report(originalKey(key))
      }
    }
    const walk: Walk = { bucketOf, duplicates, depth: 'content', pause, skips, pace: () => this.#pace() }
    let owedMs = 0
    for (const objects of [packs(walk, image, progress), this.#tiers(walk, image, known, progress)]) {
      for await (const { bytes, damage, hidesObjects, key } of objects) {
        if (damage !== undefined && (!suspects.report(key) || hidesObjects)) progress.startMs = -1
        // Pause in proportion to the bytes read. Otherwise unused budget would allow a burst of downloads, which would
        // slow down producers.
        owedMs += (bytes / PART_BYTES_MAX) * this.#budget.requestMs
        for (; owedMs >= PAUSE_MS; owedMs -= PAUSE_MS) await this.#sleep(PAUSE_MS)
        const isDue = known === undefined && clock.monotonicMs() - this.#storedMs >= config['remote.upload.interval.ms']
        // The stored position must not pass a suspect that only this broker knows.
        if (isDue && suspects.keys.size === 0) await this.#store(progress).catch(problemOf)
      }
    }
  }

  async *#tiers(
    walk: Walk,
    image: MetadataImage,
    known: MetadataImage | undefined,
    progress: Progress
  ): AsyncGenerator<Needed> {
    const [lastName = '', lastOffset] = progress.cursor.split(' ')
    const tiers = Array.from(changedHeads(known?.remote ?? NO_REMOTE, image.remote), (one) => ({
      ...one,
      name: `tier/${partitionKey(one)}`
    }))
    for (const { name, partition, topicId } of tiers.sort((a, b) => byText(a.name, b.name))) {
      const head = tierHeadOf(this.#deps.image(), topicId, partition)
      const { endOffset, root, startOffset } = head
      if (root === undefined || name < lastName || isObsolete(this.#deps.image(), topicId, head)) continue
      const from = Math.max(startOffset, name === lastName ? Number(lastOffset) : 0)
      for await (const needed of walkTier(walk, { root, from, to: endOffset })) {
        if (needed.key.endsWith('.part')) progress.cursor = `${name} ${needed.toOffset}`
        yield needed
      }
    }
  }

  /** True for an object of an earlier archive that cannot be read. It may never return, so no scan waits for it. */
  #isAbsent(key: string): boolean {
    const id = archiveIdOf(key)
    return id !== currentArchive(this.#deps.image())?.id && this.#deps.archives.isReadable(id) === false
  }

  /** The result repeats a read until the bucket responds. It holds no memory while it waits. */
  #patientReader(step: Step): Bucket['get'] {
    const { archives, config, downloads, image } = this.#deps
    return (key, decode, range) =>
      retry({
        run: async () => {
          const value = await downloads.run(2 * (range?.length ?? 0), () => archives.get(key, decode, range))
          this.#onRead(step)
          return value
        },
        pause: async (attempt, error) => {
          if (!(error instanceof ObjectStoreError) || this.#isAbsent(key)) throw error
          // Every object of a bucket that is not mounted is missing.
          const isMounted = () =>
            archives.verify(currentArchive(image())?.id ?? '').then(
              () => true,
              () => false
            )
          if (damageCodeOf(error) !== undefined && (await isMounted())) throw error
          this.#onRead(step, error)
          const waitMs = backoffMs({ firstMs: PAUSE_MS, maxMs: config['remote.upload.interval.ms'] }, attempt)
          for (let leftMs = waitMs; leftMs > 0; leftMs -= PAUSE_MS) await this.#sleep(PAUSE_MS)
          await this.#pace()
        }
      })
  }

  /** Precedes a stored position, which says nothing about a copy of the bucket. */
  get #bucketTag(): string {
    return `${crc32c(Buffer.from(this.#deps.archives.url))} `
  }

  async #store({ cursor, startMs }: Progress): Promise<void> {
    const { clock, commit, image } = this.#deps
    const state = currentBackup(image())
    this.#verifier.checkOpen()
    this.#storedMs = clock.monotonicMs()
    if (state !== undefined && supports(image(), 'backupUpkeep'))
      await commit({ ...state.latest, archiveId: state.archiveId, role: 'scan', timeMs: startMs }, [
        cursor && this.#bucketTag + cursor
      ])
  }

  async #pace(): Promise<void> {
    this.#verifier.checkOpen()
    // The other scan spends the same budget, so waiting for a positive balance could starve this one.
    this.#budget.spend(1)
    for (let leftMs = this.#budget.waitMs; leftMs > 0; leftMs = Math.min(leftMs - PAUSE_MS, this.#budget.waitMs))
      await this.#sleep(Math.min(leftMs, PAUSE_MS))
  }

  async #sleep(ms: number): Promise<void> {
    await sleep(this.#deps.timers, ms)
    this.#verifier.checkOpen()
  }
}

/** Reads the packs in the order of their keys, to which later rounds only append. */
async function* packs(walk: Walk, image: MetadataImage, progress: Progress): AsyncGenerator<Needed> {
  const latest = currentBackup(image)?.latest
  if (latest === undefined || progress.cursor.startsWith('tier/')) return
  const ranges = new Map<string, Batches[]>()
  // A page refers only to packs of its own round or earlier ones, so older pages can be skipped.
  const firstSequence = sequenceOfBackupKey(progress.cursor.slice('pack/'.length)) ?? 0
  const skips = (key: string) => (sequenceOfBackupKey(key) ?? Infinity) < firstSequence || walk.skips!(key)
  for await (const needed of walkRound({ ...walk, depth: 'structure', skips }, latest.key)) {
    if (needed.damage !== undefined || !('crc' in needed)) yield needed
    else getOrCreate(ranges, `pack/${needed.key}`, () => []).push(needed as Batches)
  }
  for (const name of [...ranges.keys()].filter((one) => one > progress.cursor).sort()) {
    yield* new ObjectChecks(walk).check(ranges.get(name)!)
    progress.cursor = name
  }
}

function latestSequence(image: MetadataImage): number {
  return currentBackup(image)?.latest.sequence ?? 0
}

function isKnown(known: MetadataImage, key: string): boolean {
  const tier = parseTierKey(key)
  if (tier === undefined) return (sequenceOfBackupKey(key) ?? Infinity) <= latestSequence(known)
  return tier.sequence <= tierHeadOf(known, tier.topicId, tier.partition).sequence
}
