// Reads the batches of the latest round and of the tiers in the background: new objects after each round, and all
// objects once per retention period. A scan can outlast its round, so it only names suspects, which the verifier confirms.

import { sequenceOfBackupKey } from '../../../src/archive/backup/keys.ts'
import { archiveIdOf, parseTierKey } from '../../../src/archive/keys.ts'
import { PART_BYTES_MAX } from '../../../src/archive/segment-writer.ts'
import { walkRound, walkTier, type Needed, type Walk } from '../../../src/archive/walk.ts'
import { sleep } from '../../../src/base/async.ts'
import { currentBackup } from '../../../src/metadata/backup.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { changedHeads, currentArchive, NO_REMOTE, tierHeadOf } from '../../../src/metadata/remote.ts'
import type { BackupDependencies } from './dependencies.ts'
import { RequestBudget } from './request-budget.ts'
import { sweepPeriodMs, SWEEPS_PER_RETENTION } from './sweeper.ts'
import type { BackupVerifier } from './verifier.ts'

/** Shorter pauses are saved up, and longer ones are split, so that a change of the budget or the coordinator applies. */
const PAUSE_MS = 1_000

export class ContentScan {
  readonly #deps: BackupDependencies
  readonly #verifier: BackupVerifier
  readonly #budget: RequestBudget
  /** The objects that this metadata reaches are not new. */
  #known: MetadataImage | undefined
  #scannedMs = -Infinity

  constructor(deps: BackupDependencies, verifier: BackupVerifier) {
    this.#deps = deps
    this.#verifier = verifier
    this.#budget = new RequestBudget(deps, 1 / 2)
  }

  /** Does nothing unless a scan is due. Rejects with WeirError or ObjectStoreError. */
  async scanAll(): Promise<void> {
    const { clock } = this.#deps
    const image = this.#deps.image()
    const startMs = clock.monotonicMs()
    const timeMs = Math.floor(clock.wallMs())
    if (currentBackup(image) === undefined) return
    if (startMs - this.#scannedMs < SWEEPS_PER_RETENTION * sweepPeriodMs(this.#deps)) return
    this.#known ??= image
    if (await this.#scan(image, undefined)) this.#verifier.contentScanned(timeMs)
    this.#scannedMs = startMs
  }

  /** Rejects with WeirError or ObjectStoreError. */
  async scanNew(): Promise<void> {
    const image = this.#deps.image()
    if (this.#known === undefined || latestSequence(image) === latestSequence(this.#known)) return
    await this.#scan(image, this.#known)
    this.#known = image
  }

  /** Resolves with false if a part may have been left out. */
  async #scan(image: MetadataImage, known: MetadataImage | undefined): Promise<boolean> {
    let isComplete = true
    const skips = (key: string) => {
      const id = archiveIdOf(key)
      // A fault of the current archive must fail the scan, which is then repeated.
      if (id === currentArchive(image)?.id || this.#deps.archives.isReadable(id) !== false)
        return known !== undefined && isKnown(known, key)
      isComplete = false
      return true
    }
    const walk = { ...this.#verifier.walk('content'), skips, pace: () => this.#pace() }
    let owedMs = 0
    for await (const { bytes, damage, hidesObjects, key } of this.#objects(walk, image, known)) {
      if (damage !== undefined && (!this.#verifier.suspect(key) || hidesObjects)) isComplete = false
      // Saved requests must not become a burst of downloads, which would slow down producers.
      owedMs += (bytes / PART_BYTES_MAX) * this.#budget.requestMs
      for (; owedMs >= PAUSE_MS; owedMs -= PAUSE_MS) await this.#sleep(PAUSE_MS)
    }
    return isComplete
  }

  async *#objects(walk: Walk, image: MetadataImage, known: MetadataImage | undefined): AsyncGenerator<Needed> {
    const latest = currentBackup(image)?.latest
    if (latest !== undefined) yield* walkRound(walk, latest.key)
    for (const { partition, topicId } of changedHeads(known?.remote ?? NO_REMOTE, image.remote)) {
      const { endOffset, root, startOffset } = tierHeadOf(this.#deps.image(), topicId, partition)
      if (root !== undefined) yield* walkTier(walk, root, startOffset, endOffset)
    }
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

function latestSequence(image: MetadataImage): number {
  return currentBackup(image)?.latest.sequence ?? 0
}

function isKnown(known: MetadataImage, key: string): boolean {
  const tier = parseTierKey(key)
  if (tier === undefined) return (sequenceOfBackupKey(key) ?? Infinity) <= latestSequence(known)
  return tier.sequence <= tierHeadOf(known, tier.topicId, tier.partition).sequence
}
