// A simulated directory. Changes are atomic, reach the disk in order, and are guaranteed durable only after a sync.

import type { Random } from '../../../src/lib/ports.ts'
import type { SimFile } from './sim-file.ts'

export type DirectoryEntry = SimFile | SimDirectory

/**
 * An atomic change to one or more directory entries. A rename across directories is a single change that both
 * directories list as pending.
 */
interface DirectoryChange {
  readonly edits: readonly DirectoryEdit[]
  done: boolean
}
interface DirectoryEdit {
  readonly directory: SimDirectory
  readonly name: string
  readonly entry: DirectoryEntry | undefined
}

export class SimDirectory {
  readonly live = new Map<string, DirectoryEntry>()
  #durable = new Map<string, DirectoryEntry>()
  #pending: DirectoryChange[] = []
  #names: readonly string[] | undefined

  /** The sorted names of the entries in `live`. */
  get names(): readonly string[] {
    return (this.#names ??= [...this.live.keys()].sort())
  }

  /** Returns the entry that `name` has if all unsynced changes are lost. */
  durableEntry(name: string): DirectoryEntry | undefined {
    return this.#durable.get(name)
  }

  isDurable(name: string): boolean {
    return this.#durable.get(name) === this.live.get(name)
  }

  static change(edits: readonly DirectoryEdit[]): void {
    const change: DirectoryChange = { edits, done: false }
    for (const directory of new Set(edits.map((edit) => edit.directory))) directory.#pending.push(change)
    for (const { directory, name, entry } of edits) {
      directory.#names = undefined
      if (entry === undefined) directory.live.delete(name)
      else directory.live.set(name, entry)
    }
  }

  set(name: string, entry: DirectoryEntry | undefined): void {
    SimDirectory.change([{ directory: this, name, entry }])
  }

  /** Like `set`, but also makes this and all earlier changes durable. */
  setDurably(name: string, entry: DirectoryEntry | undefined): void {
    this.set(name, entry)
    this.endSync(this.beginSync())
  }

  /** Starts a sync, and returns the pending changes that `endSync` will make durable. */
  beginSync(): readonly DirectoryChange[] {
    return [...this.#pending]
  }

  endSync(covered: readonly DirectoryChange[]): void {
    for (const change of covered) commit(change)
    this.#pending = this.#pending.filter(({ done }) => !done)
  }

  losePower(random: Random): void {
    const survivors = random.below(3) === 0 ? 0 : random.below(this.#pending.length + 1)
    this.endSync(this.#pending.slice(0, survivors))
    this.#pending = []
    this.#names = undefined
    this.live.clear()
    for (const [name, entry] of this.#durable) this.live.set(name, entry)
    for (const entry of this.live.values()) entry.losePower(random)
  }

  static commit(edit: DirectoryEdit): void {
    if (edit.entry === undefined) edit.directory.#durable.delete(edit.name)
    else edit.directory.#durable.set(edit.name, edit.entry)
  }
}

function commit(change: DirectoryChange): void {
  if (change.done) return
  change.done = true
  for (const edit of change.edits) SimDirectory.commit(edit)
}
