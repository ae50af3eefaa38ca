// The objects that a read on this broker has found missing or corrupt. A read can race with expiry, so only a pass of the
// verifier decides. What no verifier on this broker takes goes to the metadata, where it outlasts any coordinator.

import { parseMarkerKey, sequenceOfBackupKey } from '../../../../src/lib/archive/backup/keys.ts'
import { archiveIdOf, parseTierKey } from '../../../../src/lib/archive/keys.ts'
import { WeirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { currentBackup, DAMAGED_KEYS_MAX, upkeepOf } from '../../../../src/lib/metadata/backup.ts'
import type { Timer } from '../../../../src/lib/ports.ts'
import type { BackupDependencies, Suspects } from './dependencies.ts'
import { FINDINGS_MAX } from './verification-pass.ts'

const STORE_MS = 1_500

export class SuspectQueue implements Suspects {
  readonly keys = new Set<string>()
  readonly #deps: Omit<BackupDependencies, 'suspects'>
  readonly #boundary: ErrorBoundary
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: Omit<BackupDependencies, 'suspects'>) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'report damaged objects' })
  }

  report(key: string): boolean {
    const image = this.#deps.image()
    const { damagedKeys, olderKeys } = upkeepOf(currentBackup(image))
    const isOfBackup = (sequenceOfBackupKey(key) ?? parseMarkerKey(key)) !== undefined
    const mayBeNeeded = isOfBackup ? archiveIdOf(key) === image.backup?.archiveId : parseTierKey(key) !== undefined
    // A reader that keeps retrying must not use up the request budget.
    return !mayBeNeeded || damagedKeys.includes(key) || olderKeys.includes(key) || this.#add(key)
  }

  recheckKnown(): void {
    const { damagedKeys, olderKeys } = upkeepOf(currentBackup(this.#deps.image()))
    for (const key of [...damagedKeys, ...olderKeys]) this.#add(key)
  }

  close(): void {
    this.#isClosed = true
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
  }

  #add(key: string): boolean {
    if (this.keys.size < FINDINGS_MAX) this.keys.add(key)
    this.#schedule()
    return this.keys.has(key)
  }

  #schedule(): void {
    if (this.keys.size > 0 && !this.#isClosed)
      this.#timer ??= this.#boundary.after(STORE_MS, () => this.#boundary.spawn(this.#store()))
  }

  async #store(): Promise<void> {
    const image = this.#deps.image()
    const state = currentBackup(image)
    const { suspectKeys } = upkeepOf(state)
    // A reader keeps reporting an object while its check waits for the request budget.
    for (const key of suspectKeys) this.keys.delete(key)
    const keys = [...this.keys].slice(0, DAMAGED_KEYS_MAX - suspectKeys.length)
    try {
      if (state === undefined || !supports(image, 'backupUpkeep') || keys.length === 0) return
      await this.#deps.commit({ ...state.latest, archiveId: state.archiveId, role: 'suspect' }, keys)
      for (const key of keys) this.keys.delete(key)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
    } finally {
      this.#timer = undefined
      this.#schedule()
    }
  }
}
