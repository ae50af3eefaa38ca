// Implements FilePages, for the files and volumes that allow zero-copy reads.

import { fstatSync } from 'node:fs'
import { dirname } from 'node:path'

import type { FilePages } from '../../ports.ts'
import { canDetachPages } from './detach-page.ts'
import { OpenWatcher, type OpenWatch } from './open-watcher.ts'
import type { PageResidency } from './page-residency.ts'
import { IS_SUPPORTED_PLATFORM, systemCalls, type SystemCalls } from './system-calls.ts'

const UNSUITABLE = 'on this file system, truncating a segment could change bytes that are being sent'

interface Volume {
  /** Undefined until the test has completed. */
  isSuitable?: boolean
}

const volumes = new Map<number, Volume>()
let sharedWatcher: OpenWatcher | undefined

/** Returns the reason if the file cannot be sent without a copy. Close the result before `fd`. */
export function watchPages(fd: number, path: string, residency: PageResidency): NodePages | string {
  if (!IS_SUPPORTED_PLATFORM) return 'sendfile is supported only on Linux, on x64 and arm64'
  const calls = systemCalls()
  if (calls === undefined) return 'the optional package koffi is not installed, or cannot load glibc'
  const volume = volumeOf(calls, fstatSync(fd).dev, dirname(path))
  if (volume.isSuitable === false) return UNSUITABLE
  const watcher = (sharedWatcher ??= new OpenWatcher(calls))
  const watch = watcher.add(fd)
  return typeof watch === 'string' ? watch : new NodePages(fd, { residency, volume, watcher, watch })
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
  readonly residency: PageResidency
  readonly volume: Volume
  readonly watcher: OpenWatcher
  readonly watch: OpenWatch
}

export class NodePages implements FilePages {
  readonly handle: number
  readonly #deps: PagesDependencies

  constructor(fd: number, deps: PagesDependencies) {
    this.handle = fd
    this.#deps = deps
  }

  get canSend(): boolean {
    return this.#deps.volume.isSuitable === true
  }

  get obstacle(): string | undefined {
    return this.#deps.volume.isSuitable === false ? UNSUITABLE : undefined
  }

  outsideAccesses(): number {
    const { watch, watcher } = this.#deps
    watcher.poll()
    return watch.opens > 0 ? ++watch.events : watch.events
  }

  isCached(from: number, to: number): boolean {
    return this.#deps.residency.isCached(from, to) === true
  }

  close(): void {
    this.#deps.watcher.remove(this.#deps.watch)
  }
}
