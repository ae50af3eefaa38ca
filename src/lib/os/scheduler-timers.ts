// Timer functions for a process in which `node:test` has replaced Node.js's own before Weir was loaded. They are built
// on the methods of the `Scheduler` class, which it leaves alone.

import type * as Timers from 'node:timers'

import { noop } from '../base/async.ts'
import { builtinModule, mainRealm } from './main-realm.ts'

type Callback = (...args: unknown[]) => void
type Wait = (delayMs: number, options: { readonly ref: boolean; readonly signal: AbortSignal }) => Promise<void>

function wait(...args: Parameters<Wait>): Promise<void> {
  const { scheduler } = builtinModule('node:timers/promises')
  return (Object.getPrototypeOf(scheduler) as { readonly wait: Wait }).wait.apply(scheduler, args)
}

function nowMs(): number {
  return mainRealm.process.uptime() * 1_000
}

class Timeout {
  readonly #run: () => void
  readonly #delayMs: number
  readonly #repeats: boolean
  #dueMs = 0
  #hasRef = true
  #pending: AbortController | undefined

  constructor(run: () => void, delayMs: number, repeats: boolean) {
    this.#run = run
    this.#delayMs = delayMs
    this.#repeats = repeats
    this.refresh()
  }

  refresh(): this {
    this.#dueMs = nowMs() + this.#delayMs
    this.#arm()
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }
  ref(): this {
    return this.#setRef(true)
  }
  unref(): this {
    return this.#setRef(false)
  }

  close(): void {
    this.#pending?.abort('cleared')
    this.#pending = undefined
  }

  #setRef(hasRef: boolean): this {
    if (hasRef === this.#hasRef) return this
    this.#hasRef = hasRef
    if (this.#pending !== undefined) this.#arm()
    return this
  }

  #arm(): void {
    this.close()
    const { signal } = (this.#pending = new mainRealm.AbortController())
    wait(Math.max(Math.ceil(this.#dueMs - nowMs()), 1), { ref: this.#hasRef, signal }).then(() => {
      if (signal.aborted) return
      this.#pending = undefined
      if (this.#repeats) this.refresh()
      this.#run()
    }, noop)
  }
}

function setImmediate(run: Callback, ...args: unknown[]) {
  let isCleared = false
  void builtinModule('node:timers/promises')
    .scheduler.yield()
    .then(() => {
      if (!isCleared) run(...args)
    })
  // An immediate keeps the process alive for one turn of the event loop at most, so `unref` need not do anything.
  const immediate = { ref: () => immediate, unref: () => immediate, close: () => void (isCleared = true) }
  return immediate
}

function starter(repeats: boolean) {
  return (callback: Callback, delayMs = 1, ...args: unknown[]) => new Timeout(() => callback(...args), delayMs, repeats)
}

function clear(timer?: { close(): void } | null): void {
  timer?.close()
}

export const SCHEDULER_TIMERS = {
  setTimeout: starter(false),
  setInterval: starter(true),
  setImmediate,
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear
} as unknown as typeof Timers
