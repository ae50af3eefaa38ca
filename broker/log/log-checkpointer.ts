// Copies the state of the open logs into the checkpoints, and decides when those are written. Concurrent callers share
// a write. Methods reject with DiskError.

import { forEachYielding, SerialQueue } from '../../src/lib/base/async.ts'
import type { Timers } from '../../src/lib/ports.ts'
import type { Checkpoints } from './directory/checkpoints.ts'
import type { DataDirectory } from './directory/data-directory.ts'
import type { Ownership } from './directory/ownership.ts'
import type { HostedLog } from './hosted-log.ts'
import { ignoreDiskError } from './segment/cold-reads.ts'

export class LogCheckpointer {
  readonly #checkpoints: Checkpoints
  readonly #ownership: Ownership
  readonly #timers: Timers
  /** The logs that have changed since the last checkpoint. */
  readonly #unsaved = new Set<HostedLog>()
  readonly #writes = new SerialQueue()
  #nextSave: Promise<void> | undefined
  #isIdentityChecked = false

  constructor({ checkpoints, ownership }: DataDirectory, timers: Timers) {
    this.#checkpoints = checkpoints
    this.#ownership = ownership
    this.#timers = timers
  }

  changed(hosted: HostedLog): void {
    this.#unsaved.add(hosted)
  }

  remove(hosted: HostedLog): void {
    this.#unsaved.delete(hosted)
  }

  /** See `LogCheckpoint.prepare`. */
  prepare(): Promise<void> {
    const unprepared = [...this.#unsaved].filter(({ log }) => log.checkpoint.needsPreparation)
    // Prepare only two logs at a time, to leave most of the thread pool for the flushes that producers wait on.
    return forEachYielding(this.#timers, unprepared, 2, ({ log }) => log.checkpoint.prepare())
  }

  /** Makes the current state of all logs durable. */
  save(): Promise<void> {
    return (this.#nextSave ??= this.#writes.run(() => {
      this.#nextSave = undefined
      return this.#write()
    }))
  }

  /** Like `save`, but does nothing below feature level 3. */
  async saveReplicaState(): Promise<void> {
    if (this.#checkpoints.usesStateFile) await this.save()
  }

  /** Like `save`, but does nothing if `isOnDisk` returns true. */
  async saveUnless(isOnDisk: () => boolean): Promise<void> {
    if (isOnDisk()) return
    await this.#writes.run(async () => {
      if (!isOnDisk()) await this.#write()
    })
  }

  /**
   * Must precede the removal of the directories of logs that are not open, or a crash would leave records that make
   * them look lost. It never rejects with DiskError, because the removal may be needed to free space.
   */
  async announceRemoval(names: readonly string[]): Promise<void> {
    const recorded = names.filter((name) => this.#checkpoints.get(name) !== undefined)
    for (const name of recorded) this.#checkpoints.set(name, { ...this.#checkpoints.get(name)!, isBeingRemoved: true })
    if (recorded.length > 0) await this.saveReplicaState().catch(ignoreDiskError)
  }

  /** Updates the files that are derived from the replica state. */
  async saveDerived(): Promise<void> {
    if (!this.#checkpoints.hasWrittenStateFile) return
    if (!this.#isIdentityChecked) await this.#ownership.repairIdentity()
    this.#isIdentityChecked = true
    await this.#writes.run(() => this.#checkpoints.writeOffsetFiles())
  }

  /** Finds the files that were damaged on disk, so that the next checkpoint rewrites them. */
  verify(): Promise<void> {
    this.#isIdentityChecked = false
    return this.#writes.run(() => this.#checkpoints.verify())
  }

  /** See `DurabilityDependencies.lowerRecoveryPoint`. */
  lower({ log, name }: HostedLog): Promise<void> {
    return this.saveUnless(() => {
      const { clearOffset, highWatermark, recoveryPoint } = this.#checkpoints.boundsOf(name)
      return (
        recoveryPoint <= log.flushedOffset &&
        highWatermark <= log.highWatermark &&
        clearOffset <= log.checkpoint.clearOffset
      )
    })
  }

  /** See `DurabilityDependencies.saveLogStart`. */
  saveLogStart({ name, log }: HostedLog): Promise<void> {
    const offset = log.logStartOffset
    return this.saveUnless(() => this.#checkpoints.boundsOf(name).logStartOffset >= offset)
  }

  idle(): Promise<void> {
    return this.#writes.idle()
  }

  async #write(): Promise<void> {
    const logs: HostedLog[] = []
    await forEachYielding(this.#timers, [...this.#unsaved], 1, (hosted) => {
      // The log may have been removed meanwhile.
      if (!this.#unsaved.has(hosted)) return
      const { log, name, topicId } = hosted
      if (!log.checkpoint.needsPreparation) this.#unsaved.delete(hosted)
      this.#checkpoints.set(name, log.checkpoint.toRecord(topicId, log.integrity.storedDamage))
      logs.push(hosted)
    })
    try {
      await this.#checkpoints.write()
    } catch (error) {
      // The next write must report the saved log start offsets.
      for (const hosted of logs) if (hosted.log.isOpen) this.#unsaved.add(hosted)
      throw error
    }
    for (const { log, name } of logs) log.checkpoint.logStartSaved(this.#checkpoints.boundsOf(name).logStartOffset)
  }
}
