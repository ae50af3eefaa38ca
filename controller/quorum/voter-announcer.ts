// Tells fenced brokers the current voters once the quorum's membership has changed. A broker that was down or cut off
// while all the controllers that it knows were replaced cannot find the quorum by itself, and there may be no other
// broker that can tell it. Runs only on the active controller.

import { noop } from '../../src/lib/base/async.ts'
import { every } from '../../src/lib/base/background-task.ts'
import { WeirError } from '../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'
import { NetworkError, type Logger, type Network, type Peer } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { dialBroker } from '../../src/lib/rpc/recipient.ts'
import { votersIn } from './quorum-members.ts'
import type { Membership } from '../raft/types.ts'

const ROUND_MS = 1_000
const CALL_TIMEOUT_MS = 3_000

export interface VoterAnnouncerDependencies {
  readonly clusterId: string
  readonly boundary: ErrorBoundary
  readonly network: Network
  readonly logger: Logger
  image(): MetadataImage
  /** Returns the committed membership. Its index is 0 until the first change. */
  membership(): Pick<Membership, 'index' | 'members'>
  recoveryEpoch(): number
}

export class VoterAnnouncer {
  readonly #deps: VoterAnnouncerDependencies
  /** The connections of the calls in progress, keyed by broker id. */
  readonly #calls = new Map<number, Peer>()
  #stopRounds = noop

  constructor(deps: VoterAnnouncerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active. */
  start(): void {
    this.#stopRounds = every(this.#deps.boundary, ROUND_MS, () => this.#announce())
  }

  /** Called when this controller stops being active. */
  stop(): void {
    this.#stopRounds()
    for (const peer of this.#calls.values()) peer.close()
  }

  #announce(): void {
    const deps = this.#deps
    if (deps.membership().index === 0) return
    for (const broker of deps.image().brokers.values()) {
      // A registration from before a recovery was made with another quorum. That quorum may still be running, as when
      // a backup is restored for a test, and must keep its brokers.
      const isOwn = broker.epoch >= deps.recoveryEpoch()
      if (broker.fenced && isOwn && !this.#calls.has(broker.id)) deps.boundary.spawn(this.#tell(broker))
    }
  }

  async #tell({ address, id }: BrokerImage): Promise<void> {
    const { clusterId, logger, network } = this.#deps
    const voters = votersIn(this.#deps.membership().members)
    const peer = dialBroker(network, this.#deps.image(), id)
    this.#calls.set(id, peer)
    try {
      await peer.call(methods.replica.suggestVoters, { clusterId, voters }, CALL_TIMEOUT_MS)
    } catch (error) {
      if (!(error instanceof NetworkError || error instanceof WeirError)) throw error
      logger.debug('failed to send the voters to a fenced broker', { broker: id, address, error: error.message })
    } finally {
      this.#calls.delete(id)
      peer.close()
    }
  }
}
