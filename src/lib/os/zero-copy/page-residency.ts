// Tells which pages of a file are cached, with mincore on a mapping that is never accessed. Unlike cachestat, mincore
// exists on all kernels, sees through overlayfs, and does not count pages that are still being read.

import { IS_SUPPORTED_PLATFORM, MAP_SHARED, PROT_NONE, systemCalls, type SystemCalls } from './system-calls.ts'

const MAPPING_STEP_BYTES = 16 * 1024 * 1024
/** V8 aborts if the process reaches vm.max_map_count, which is 65,530 by default. */
const MAPPINGS_MAX = 8192

const residency = new Uint8Array(1024)
/** Oldest first. */
const mapped = new Set<PageResidency>()
let pageBytes: number | undefined

/** Returns true once `isCached` has loaded the native library. */
export function isResidencyInUse(): boolean {
  return pageBytes !== undefined
}

export class PageResidency {
  readonly #fd: number
  #address = 0
  #mappedBytes = 0

  constructor(fd: number) {
    this.#fd = fd
  }

  /** Returns undefined if the system cannot tell. */
  isCached(from: number, to: number): boolean | undefined {
    const calls = IS_SUPPORTED_PLATFORM ? systemCalls() : undefined
    if (calls === undefined || (to > this.#mappedBytes && !this.#map(calls, to))) return undefined
    pageBytes ??= calls.pageBytes()
    const step = residency.length * pageBytes
    for (let at = from - (from % pageBytes); at < to; at += step) {
      const length = Math.min(step, to - at)
      if (calls.mincore(this.#address + at, length, residency) !== 0) return undefined
      for (let page = 0; page * pageBytes < length; page++) if ((residency[page]! & 1) === 0) return false
    }
    return true
  }

  /** Must be called before the file is closed. */
  unmap(): void {
    if (mapped.delete(this)) systemCalls()!.munmap(this.#address, this.#mappedBytes)
    this.#mappedBytes = 0
  }

  #map(calls: SystemCalls, bytesMin: number): boolean {
    this.unmap()
    if (mapped.size >= MAPPINGS_MAX) mapped.values().next().value!.unmap()
    const bytes = Math.ceil(bytesMin / MAPPING_STEP_BYTES) * MAPPING_STEP_BYTES
    this.#address = calls.mmap(0, bytes, PROT_NONE, MAP_SHARED, this.#fd, 0)
    if (this.#address <= 0) return false
    this.#mappedBytes = bytes
    mapped.add(this)
    return true
  }
}
