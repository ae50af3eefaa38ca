// Keeps synchronous lookups in segments and indexes from waiting for the disk. A lookup that needs a closed file or an
// uncached page is interrupted, and is repeated after the thread pool has loaded what it needs.

import { DiskError } from '../../../src/lib/ports.ts'

/** A lookup that catches errors must rethrow this one. */
export class CacheMiss extends Error {
  readonly key: string
  readonly load: () => Promise<unknown>

  constructor(key: string, load: () => Promise<unknown>) {
    super(`${key} is not cached`)
    this.key = key
    this.load = load
  }
}

const NOTHING_LOADED: ReadonlySet<string> = new Set()
/** A lookup in a growing segment can keep missing new pages. After this many loads, it reads the disk directly. */
const LOADS_MAX = 256

/** While a lookup runs, the keys that have been loaded for it. Lookups are synchronous, so they never overlap. */
let loadedKeys: ReadonlySet<string> | undefined

export function isInterruptible(): boolean {
  return loadedKeys !== undefined
}

/**
 * Interrupts the current lookup, unless `key` has already been loaded for it. In that case the load has failed or the
 * data was evicted again, and the caller accesses the disk directly, so that every lookup finishes.
 */
export function interruptToLoad(key: string, load: () => Promise<unknown>): void {
  if (loadedKeys?.has(key) === false) throw new CacheMiss(key, load)
}

/** Returns the result of `lookUp`, or undefined if it would have to wait for the disk. */
export function ifCached<T>(lookUp: () => T): T | undefined {
  const result = attempt(lookUp, NOTHING_LOADED)
  return result instanceof CacheMiss ? undefined : result
}

/** Returns the result of `lookUp`, synchronously if possible. It may run several times, while the segment changes. */
export function whenCached<T>(lookUp: () => T | Promise<T>): T | Promise<T> {
  const result = attempt(lookUp, NOTHING_LOADED)
  return result instanceof CacheMiss ? loadAndRepeat(lookUp, result) : result
}

/**
 * Loads what `lookUp` needs, for a synchronous step that follows. Returns undefined if nothing is missing. A DiskError
 * is ignored, because that step gets the error from its own access.
 */
export function preload(lookUp: () => void): Promise<void> | undefined {
  const loading = whenCached(() => {
    try {
      lookUp()
    } catch (error) {
      ignoreDiskError(error)
    }
  })
  return loading instanceof Promise ? loading : undefined
}

export function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error
}

async function loadAndRepeat<T>(lookUp: () => T | Promise<T>, first: CacheMiss): Promise<T> {
  const loaded = new Set<string>()
  for (let miss = first; loaded.size < LOADS_MAX;) {
    // The lookup gets the error from its own access, and knows how to handle it.
    await miss.load().catch(ignoreDiskError)
    const result = attempt(lookUp, loaded.add(miss.key))
    if (!(result instanceof CacheMiss)) return result
    miss = result
  }
  return lookUp()
}

/** Exempts a part of a lookup. An asynchronous function needs this, because it would reject with the interruption. */
export function uninterrupted<T>(start: () => T): T {
  return runWith(undefined, start)
}

function attempt<T>(lookUp: () => T, loaded: ReadonlySet<string>): T | CacheMiss {
  try {
    return runWith(loaded, lookUp)
  } catch (error) {
    if (error instanceof CacheMiss) return error
    throw error
  }
}

function runWith<T>(loaded: ReadonlySet<string> | undefined, run: () => T): T {
  const outer = loadedKeys
  loadedKeys = loaded
  try {
    return run()
  } finally {
    loadedKeys = outer
  }
}
