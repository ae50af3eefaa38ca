// Notifies replication streams, consumer streams, long polls and coordinators of changes to one replica.

/** The callbacks run synchronously during the change, so schedule any substantial work for a later tick. */
export interface Watcher {
  /** Called when the log end offset advances. */
  appended?(): void
  highWatermarkMoved?(): void
  /** Called when the leader appends a transaction marker, before the marker is replicated. */
  markerAppended?(producerId: number, isCommitted: boolean): void
  /** Called when old records are deleted. */
  logStartMoved?(): void
  /** Called when the replica changes role, goes offline or is removed. No callback follows it. */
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

  /** Notifies all watchers and removes them. */
  lost(code: number): void {
    const watchers = [...this.#all]
    this.#all.clear()
    for (const watcher of watchers) watcher.lost?.(code)
  }
}
