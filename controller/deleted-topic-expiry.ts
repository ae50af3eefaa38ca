// Purges deleted topics when their grace period ends. It has no timer while there are none.

import type { MetadataImage } from '../src/lib/metadata/image.ts'
import type { NodeClock, Timer, Timers } from '../src/lib/ports.ts'
import type { CommandOf } from './state/commands.ts'

const CHECK_MS = 1_000

export interface DeletedTopicExpiryDependencies {
  readonly clock: NodeClock
  readonly timers: Timers
  image(): MetadataImage
  submit(command: CommandOf<'purgeExpiredTopics'>): void
}

export class DeletedTopicExpiry {
  readonly #deps: DeletedTopicExpiryDependencies
  #timer: Timer | undefined

  constructor(deps: DeletedTopicExpiryDependencies) {
    this.#deps = deps
  }

  /** Call it on becoming the active controller, and after each change. */
  schedule(): void {
    const deps = this.#deps
    if (deps.image().deletedTopics.size === 0) return
    this.#timer ??= deps.timers.after(CHECK_MS, () => {
      this.#timer = undefined
      this.schedule()
      const nowMs = deps.clock.agreedMs() ?? 0
      const isDue = [...deps.image().deletedTopics.values()].some(({ expiresMs }) => expiresMs <= nowMs)
      if (isDue) deps.submit({ kind: 'purgeExpiredTopics', nowMs })
    })
  }

  stop(): void {
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    this.#timer = undefined
  }
}
