// Tracks which secrets a controller's log and snapshots contain, so that those which are no longer used can be erased.

import type { LoadedStore } from './load-store.ts'

export type SecretFinder = (data: Uint8Array, kind: 'entry' | 'snapshot') => readonly string[]

export class StoredSecrets {
  readonly #find: SecretFinder
  /** For each secret, the highest index of an entry or snapshot that has it. */
  readonly #indexes = new Map<string, number>()

  constructor(find: SecretFinder = () => []) {
    this.#find = find
  }

  get isEmpty(): boolean {
    return this.#indexes.size === 0
  }

  /** Returns true if the data contains a secret. */
  add({ entries, snapshot }: Pick<LoadedStore, 'entries' | 'snapshot'>): boolean {
    let isFound = false
    for (const part of snapshot === undefined ? entries : [snapshot, ...entries]) {
      for (const secret of this.#find(part.data, part === snapshot ? 'snapshot' : 'entry')) {
        this.#indexes.set(secret, Math.max(part.index, this.#indexes.get(secret) ?? 0))
        isFound = true
      }
    }
    return isFound
  }

  /** True if a secret is neither among those `used` at `index`, nor in a later entry. */
  hasUnused(index: number, used: readonly string[]): boolean {
    return [...this.#indexes].some(([secret, last]) => last <= index && !used.includes(secret))
  }

  forgetUpTo(index: number): void {
    for (const [secret, last] of this.#indexes) if (last <= index) this.#indexes.delete(secret)
  }
}
