// Lets a controller with `quorum.join` and an empty data directory ask its seeds to admit it as a learner. This is not
// required for `weir quorum add`, which also admits a controller that has not reached any seed.

import { isWildcard } from '../../src/lib/base/address.ts'
import { WeirError } from '../../src/lib/base/error-code.ts'
import { backoffMs } from '../../src/lib/base/retry.ts'
import { NetworkError, type Logger, type Network, type Peer } from '../../src/lib/ports.ts'
import type { NodeEndpoint } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { dialNode } from '../../src/lib/rpc/recipient.ts'
import type { CancellableDelays } from '../service/cancellable-delays.ts'

const REQUEST_TIMEOUT_MS = 5_000
/** The pause after every seed has been tried. It doubles each time, up to the maximum. */
const RETRY_BACKOFF = { firstMs: 100, maxMs: 10_000 }

export interface QuorumJoinDependencies {
  readonly nodeId: number
  readonly clusterId: string
  readonly network: Network
  readonly logger: Logger
  readonly delays: CancellableDelays
  readonly driver: { readonly lastIndex: number }
  seeds(): readonly NodeEndpoint[]
}

export class QuorumJoin {
  readonly #deps: QuorumJoinDependencies
  #peer: Peer | undefined

  constructor(deps: QuorumJoinDependencies) {
    this.#deps = deps
  }

  /** Resolves when this controller is a member, or when `delays` is closed. `address` is its own address. */
  async run(address: string): Promise<void> {
    const { delays, logger, nodeId } = this.#deps
    if (this.#isDone) return
    if (isWildcard(address)) {
      logger.info('waiting for `weir quorum add`, because `listen` is a wildcard address and `advertised` is not set')
      return
    }
    for (let attempt = 0; !this.#isDone; attempt++) {
      for (const seed of this.#deps.seeds()) {
        if (seed.id !== nodeId && !this.#isDone && (await this.#ask(seed, address))) return
      }
      await delays.for(backoffMs(RETRY_BACKOFF, attempt))
    }
  }

  close(): void {
    this.#peer?.close()
  }

  /** A controller that has any part of the log was admitted before. It must not undo its own removal. */
  get #isDone(): boolean {
    return this.#deps.delays.closed || this.#deps.driver.lastIndex > 0
  }

  async #ask(seed: NodeEndpoint, address: string): Promise<boolean> {
    const { clusterId, logger, network, nodeId: id } = this.#deps
    const peer = (this.#peer = dialNode(network, seed.address, { clusterId }))
    try {
      const request = { id, address, learnerOnly: true }
      const { voter } = await peer.call(methods.admin.addController, request, REQUEST_TIMEOUT_MS)
      if (!voter) logger.info('joined the quorum as a learner', { promoteWith: `weir quorum add ${id}@${address}` })
      return true
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
      if (!this.#isDone) logger.warn('cannot join the quorum, retrying', { seed: seed.address, error: error.message })
      return false
    } finally {
      peer.close()
      this.#peer = undefined
    }
  }
}
