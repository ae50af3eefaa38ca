// Checks the order in which handlers apply the versions of each key (H1, H2).

import { getOrCreate } from '../../../../src/lib/base/maps.ts'

export interface KeyVersion {
  readonly key: string
  /** The position among the records of the key, starting at 0. */
  readonly version: number
}

interface KeyState {
  written: number
  newest: number
  newestBy: string
  readonly excused: Set<number>
}

export class AppliedOrder {
  readonly #keys = new Map<string, KeyState>()
  readonly #fail: (what: string) => void

  constructor(fail: (what: string) => void) {
    this.#fail = fail
  }

  /** The number of records that were written but never applied. */
  get backlog(): number {
    return [...this.#keys.values()].reduce((sum, { newest, written }) => sum + written - newest - 1, 0)
  }

  /** Returns the version for the next record of `key`. */
  write(key: string): number {
    return this.#stateOf(key).written++
  }

  /** Reports a record that a member still held when a documented timeout expired. Two members may now apply it. */
  excuse({ key, version }: KeyVersion): void {
    this.#stateOf(key).excused.add(version)
  }

  isStale({ key, version }: KeyVersion): boolean {
    return version < this.#stateOf(key).newest
  }

  /** Reports that a handler has finished. Repeating the newest version changes nothing, so it is allowed. */
  apply(member: string, { key, version }: KeyVersion): void {
    const state = this.#stateOf(key)
    const { excused, newest, newestBy } = state
    const what = `${member} applied version ${version} of ${key}`
    if (version > newest + 1) this.#fail(`H2: a record is skipped: ${what} before version ${newest + 1}`)
    if (version >= newest) Object.assign(state, { newest: version, newestBy: member })
    else if (!excused.has(version)) {
      this.#fail(`H1: an older record overwrites a newer one: ${what} after ${newestBy} applied ${newest}`)
    }
  }

  #stateOf(key: string): KeyState {
    return getOrCreate(this.#keys, key, () => ({ written: 0, newest: -1, newestBy: '', excused: new Set<number>() }))
  }
}
