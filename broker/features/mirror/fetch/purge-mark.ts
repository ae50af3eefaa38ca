// A leader's view of one element of `TopicMirror.purgeMarks`. The mark lets it copy across holes and look for missed
// tombstones only once, at the end, because a successor inherits that duty.

import { isUnchecked } from '../../../../src/lib/metadata/mirror.ts'

export class PurgeMark {
  readonly #store: (mark: number) => Promise<unknown>
  #value = 0
  /** An inherited mark permits nothing, since a delayed request may be about to clear it. */
  #own: { isStored: boolean } | undefined

  constructor(store: (mark: number) => Promise<unknown>) {
    this.#store = store
  }

  get isSet(): boolean {
    return isUnchecked(this.#value)
  }

  /** True if a check that has not begun yet is certain to run. */
  get permitsHoles(): boolean {
    return this.#own?.isStored === true
  }

  observe(value = 0): void {
    this.#value = Math.max(this.#value, value)
  }

  async set(): Promise<void> {
    const own = { isStored: false }
    this.#own = own
    await this.#raise(this.#value + (this.isSet ? 2 : 1))
    own.isStored = true
  }

  /** Returns the function to call if the check passes. It does not clear a mark that has been set again since. */
  beginCheck(): () => Promise<void> {
    const cleared = this.#value + 1
    this.#own = undefined
    return () => this.#raise(cleared)
  }

  async #raise(value: number): Promise<void> {
    await this.#store(value)
    this.observe(value)
  }
}
