// Readers that wait for news of one replica: followers' and consumers' streams, and long polls.

/** Called inside the change itself: do the work in a later turn. */
export interface Watcher {
  /** The log end offset moved. */
  appended?(): void
  highWatermarkMoved?(): void
  /** The leader appended a transaction marker, which is not replicated yet. */
  markerAppended?(producerId: number, isCommitted: boolean): void
  /** Old records were deleted. */
  logStartMoved?(): void
  /** The replica no longer leads, or is gone. This is the last call. */
  lost?(code: number): void
}

export class Watchers {
  readonly #all = new Set<Watcher>()

  add(watcher: Watcher): void {
    this.#all.add(watcher)
  }
  remove(watcher: Watcher): void {
    this.#all.delete(watcher)
  }

  appended(): void {
    for (const watcher of this.#all) watcher.appended?.()
  }
  highWatermarkMoved(): void {
    for (const watcher of this.#all) watcher.highWatermarkMoved?.()
  }
  markerAppended(producerId: number, isCommitted: boolean): void {
    for (const watcher of this.#all) watcher.markerAppended?.(producerId, isCommitted)
  }
  logStartMoved(): void {
    for (const watcher of this.#all) watcher.logStartMoved?.()
  }

  /** Tells all watchers and removes them. */
  lost(code: number): void {
    const watchers = [...this.#all]
    this.#all.clear()
    for (const watcher of watchers) watcher.lost?.(code)
  }
}
