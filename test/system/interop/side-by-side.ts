// Runs the checks of several clients concurrently, because they mostly wait. Each test awaits the outcome of its own
// check.

import { deferred, noop, type Deferred } from '../../../src/lib/base/async.ts'

const CLIENTS_AT_ONCE = 4

export interface Task {
  /** The name that a test passes to `outcomeOf`. */
  readonly name: string
  readonly run: () => Promise<void>
}

export class SideBySide {
  readonly #outcomes = new Map<string, Deferred<void>>()

  /** Starts the tasks. Each client's tasks run sequentially. */
  start(clients: Iterable<readonly Task[]>): void {
    const waiting = [...clients]
    for (let worker = 0; worker < CLIENTS_AT_ONCE; worker++) void this.#work(waiting)
  }

  /** Returns a promise that resolves or rejects when the named task does. */
  outcomeOf(name: string): Promise<void> {
    return this.#outcome(name).promise
  }

  async #work(waiting: (readonly Task[])[]): Promise<void> {
    for (let tasks = waiting.shift(); tasks !== undefined; tasks = waiting.shift()) {
      for (const { name, run } of tasks) {
        const outcome = this.#outcome(name)
        outcome.promise.catch(noop)
        await run().then(
          () => {
            outcome.resolve()
          },
          (error: unknown) => {
            outcome.reject(error)
          }
        )
      }
    }
  }

  #outcome(name: string): Deferred<void> {
    const known = this.#outcomes.get(name) ?? deferred<void>()
    this.#outcomes.set(name, known)
    return known
  }
}
