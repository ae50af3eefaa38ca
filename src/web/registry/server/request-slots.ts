// Limits the requests that run at once, so that one client cannot occupy all slots.

import { Semaphore } from '../../../lib/base/async.ts'
import { getOrCreate } from '../../../lib/base/maps.ts'

export class RequestSlots {
  readonly #all: Semaphore
  readonly #perClient: number
  readonly #clients = new Map<string, { readonly slots: Semaphore; requests: number }>()

  constructor(total: number, perClient: number) {
    this.#all = new Semaphore(total)
    this.#perClient = perClient
  }

  async run(client: string, task: () => Promise<void>): Promise<void> {
    const own = getOrCreate(this.#clients, client, () => ({ slots: new Semaphore(this.#perClient), requests: 0 }))
    own.requests++
    try {
      await own.slots.run(() => this.#all.run(task))
    } finally {
      if (--own.requests === 0) this.#clients.delete(client)
    }
  }
}
