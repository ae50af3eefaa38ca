// Advances the epoch of the data directory, which outdates all copies that were taken earlier. This happens after each
// registration, when a copy tries to register, and during a controlled shutdown. See src/lib/metadata/directory-epoch.ts.

import { deferred } from '../../src/lib/base/async.ts'
import { supports } from '../../src/lib/base/features.ts'
import { nextDirectoryEpoch } from '../../src/lib/metadata/directory-epoch.ts'
import type { BrokerImage } from '../../src/lib/metadata/image.ts'
import type { Timers } from '../../src/lib/ports.ts'
import type { BrokerLifecycle } from './broker-lifecycle.ts'
import type { MetadataLoader } from './metadata-loader.ts'

/** How long a shutdown waits for the controller to record the last epoch. */
const CLOSE_TIMEOUT_MS = 500

export interface DirectoryEpochsDependencies {
  readonly brokerId: number
  readonly timers: Timers
  readonly metadata: MetadataLoader
  readonly lifecycle: BrokerLifecycle
  readonly logs: {
    readonly directoryEpoch: number | undefined
    storeDirectoryEpoch(epoch: number): Promise<void>
    trustCleanShutdown(): void
  }
}

export class DirectoryEpochs {
  readonly #deps: DirectoryEpochsDependencies
  /** The latest epoch that this process has tried to store. */
  #attempted = -1
  #onRecorded: (() => void) | undefined

  /** Must be created after `followFeatureLevel`, and before the replica manager, which opens the logs. */
  constructor(deps: DirectoryEpochsDependencies) {
    this.#deps = deps
    deps.metadata.subscribe(() => this.#metadataChanged())
  }

  /** The stored epoch, if the controller has yet to record it. */
  get unrecorded(): number | undefined {
    const own = this.#registration
    const { directoryEpoch } = this.#deps.logs
    return own !== undefined && directoryEpoch === nextDirectoryEpoch(own) ? directoryEpoch : undefined
  }

  get #registration(): BrokerImage | undefined {
    const { brokerId, lifecycle, metadata } = this.#deps
    const own = metadata.image.brokers.get(brokerId)
    return supports(metadata.image, 'lineage') && own?.epoch === lifecycle.brokerEpoch ? own : undefined
  }

  /** Resolves even if the write fails, because a broker with a full disk must still serve and delete records. */
  async advance(): Promise<void> {
    const own = this.#registration
    if (own === undefined || this.#attempted === nextDirectoryEpoch(own)) return
    this.#attempted = nextDirectoryEpoch(own)
    await this.#deps.logs.storeDirectoryEpoch(this.#attempted)
    if (!own.fenced) this.#deps.lifecycle.reportNow()
  }

  /** Call it once the replicas accept no more records. */
  async close(): Promise<void> {
    const { lifecycle, timers } = this.#deps
    if (this.#registration === undefined || !lifecycle.isConnected) return
    const recorded = deferred<void>()
    this.#onRecorded = () => recorded.resolve()
    const timer = timers.after(CLOSE_TIMEOUT_MS, this.#onRecorded)
    // The timeout also covers the write, because the disk may hang.
    await Promise.race([recorded.promise, this.advance().then(() => recorded.promise)])
    timers.cancel(timer)
  }

  async #metadataChanged(): Promise<void> {
    const own = this.#registration
    if (own === undefined) return
    if (own.isCleanStart === true) this.#deps.logs.trustCleanShutdown()
    if (own.directoryEpoch === this.#attempted) this.#onRecorded?.()
    if (nextDirectoryEpoch(own) > own.epoch) return
    const stored = this.advance()
    // The broker is unfenced only after it has applied this change. An active broker must not wait for its disk.
    if (own.fenced) await stored
  }
}
