// Implements FilePages with mincore, on a mapping that is never accessed. Unlike cachestat, mincore exists on all
// kernels, sees through overlayfs, and does not count pages that are still being read.

import { fstatSync } from 'node:fs'
import { dirname } from 'node:path'

import type { FilePages } from '../../ports.ts'
import { canDetachPages } from './detach-page.ts'
import { OpenWatcher, type OpenWatch } from './open-watcher.ts'
import { IS_SUPPORTED_PLATFORM, MAP_SHARED, PROT_NONE, systemCalls, type SystemCalls } from './system-calls.ts'

const MAPPING_STEP_BYTES = 16 * 1024 * 1024

interface Volume {
  /** Undefined until the test has completed. */
  isSuitable?: boolean
}

const volumes = new Map<number, Volume>()
const residency = new Uint8Array(1024)
let sharedWatcher: OpenWatcher | undefined

/** Returns undefined if the file cannot be sent without a copy. Close the result before `fd`. */
export function watchPages(fd: number, path: string): NodePages | undefined {
  const calls = IS_SUPPORTED_PLATFORM ? systemCalls() : undefined
  if (calls === undefined) return undefined
  const volume = volumeOf(calls, fstatSync(fd).dev, dirname(path))
  if (volume.isSuitable === false) return undefined
  const watcher = (sharedWatcher ??= new OpenWatcher(calls))
  const watch = watcher.add(fd)
  return watch && new NodePages(fd, { calls, volume, watcher, watch })
}

function volumeOf(calls: SystemCalls, device: number, dir: string): Volume {
  const known = volumes.get(device)
  if (known !== undefined) return known
  const volume: Volume = {}
  volumes.set(device, volume)
  canDetachPages(calls, dir).then(
    (isSuitable) => (volume.isSuitable = isSuitable),
    // The disk may be full, so the next file repeats the test.
    () => volumes.delete(device)
  )
  return volume
}

interface PagesDependencies {
  readonly calls: SystemCalls
  readonly volume: Volume
  readonly watcher: OpenWatcher
  readonly watch: OpenWatch
}

export class NodePages implements FilePages {
  readonly handle: number
  readonly #deps: PagesDependencies
  readonly #pageBytes: number
  #address = 0
  #mappedBytes = 0

  constructor(fd: number, deps: PagesDependencies) {
    this.handle = fd
    this.#deps = deps
    this.#pageBytes = deps.calls.pageBytes()
  }

  get canSend(): boolean {
    return this.#deps.volume.isSuitable === true
  }

  outsideAccesses(): number {
    const { watch, watcher } = this.#deps
    watcher.poll()
    return watch.opens > 0 ? ++watch.events : watch.events
  }

  isCached(from: number, to: number): boolean {
    if (to > this.#mappedBytes && !this.#map(to)) return false
    const step = residency.length * this.#pageBytes
    for (let at = from - (from % this.#pageBytes); at < to; at += step) {
      const length = Math.min(step, to - at)
      if (this.#deps.calls.mincore(this.#address + at, length, residency) !== 0) return false
      for (let page = 0; page * this.#pageBytes < length; page++) if ((residency[page]! & 1) === 0) return false
    }
    return true
  }

  close(): void {
    this.#unmap()
    this.#deps.watcher.remove(this.#deps.watch)
  }

  #map(bytesMin: number): boolean {
    this.#unmap()
    const bytes = Math.ceil(bytesMin / MAPPING_STEP_BYTES) * MAPPING_STEP_BYTES
    this.#address = this.#deps.calls.mmap(0, bytes, PROT_NONE, MAP_SHARED, this.handle, 0)
    if (this.#address > 0) this.#mappedBytes = bytes
    return this.#address > 0
  }

  #unmap(): void {
    if (this.#mappedBytes > 0) this.#deps.calls.munmap(this.#address, this.#mappedBytes)
    this.#mappedBytes = 0
  }
}
