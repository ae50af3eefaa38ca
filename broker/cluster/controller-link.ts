// Finds the active controller and keeps a connection to it. It follows leader hints, or else tries each controller in
// turn. Once the quorum's membership has changed, the configured controllers are only seeds, and the voters are learned
// from the active controller.

import { ErrorCode, WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { sleep } from '../../src/lib/base/async.ts'
import { LogThrottle } from '../../src/lib/base/log-throttle.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import {
  NetworkError,
  type Clock,
  type ForwardedCaller,
  type Logger,
  type Method,
  type Network,
  type Peer,
  type Recipient,
  type Timers
} from '../../src/lib/ports.ts'
import type { NodeEndpoint } from '../../src/lib/rpc/messages.ts'
import { dialNode, mismatchOf, nodeName } from '../../src/lib/rpc/recipient.ts'

const RETRY_MS = 25
const LOG_INTERVAL_MS = 30_000
/**
 * The seeds are tried in addition to the learned voters after this many failed attempts in a row. This takes longer
 * than an election, so seeds that no longer exist do not delay a failover.
 */
const SEEDS_AFTER_ATTEMPTS = 40
/** The maximum size of a quorum. */
const SUGGESTED_MAX = 16

export interface ControllerLinkDependencies {
  readonly clusterId?: string
  readonly clock: Clock
  readonly timers: Timers
  readonly network: Network
  readonly logger: Logger
  /**
   * Returns the configured controllers, in any order. It is called for each attempt, because a test cluster learns its
   * ports after startup.
   */
  controllers(): readonly NodeEndpoint[]
  /** Keeps the learned voters across restarts. */
  readonly votersStore?: {
    readonly loaded: readonly NodeEndpoint[]
    save(voters: readonly NodeEndpoint[]): void
  }
}

export class ControllerLink {
  readonly #deps: ControllerLinkDependencies
  readonly #peers = new Map<string, Peer>()
  readonly #logThrottle = new LogThrottle<string>(LOG_INTERVAL_MS)
  #position = 0
  /** The controller that is believed to be active. It has an id if another controller has named it. */
  #hinted: { readonly address: string; readonly id?: number } | undefined
  /** The addresses whose last response came from an inactive controller that knew no active one. */
  readonly #doubted = new Set<string>()
  /** The addresses at which another cluster has responded. Undefined once this broker's own cluster has responded. */
  #foreign: Set<string> | undefined = new Set()
  /** The voters that the active controller has reported. Empty if the quorum's membership has never changed. */
  #learned: readonly NodeEndpoint[]
  /** The voters that the active controller or another broker has sent while this broker could not find the quorum. */
  #suggested: readonly NodeEndpoint[] = []
  #failedAttempts = SEEDS_AFTER_ATTEMPTS
  #closed = false

  constructor(deps: ControllerLinkDependencies) {
    this.#deps = deps
    this.#learned = deps.votersStore?.loaded ?? []
  }

  /** The voters of the controller quorum, as far as this broker knows. */
  get voters(): readonly NodeEndpoint[] {
    return this.#learned.length > 0 ? this.#learned : this.#deps.controllers()
  }

  get learnedVoters(): readonly NodeEndpoint[] {
    return this.#learned
  }

  suggestVoters(voters: readonly NodeEndpoint[]): void {
    this.#suggested = voters.slice(0, SUGGESTED_MAX)
  }

  /** Adopts the voters that the active controller reported. An empty list means that the configured list is valid. */
  learnVoters(active: Peer, voters: readonly NodeEndpoint[]): void {
    if (this.#closed || voters.length + this.#learned.length + this.#suggested.length === 0) return
    this.#suggested = []
    this.#learned = voters
    this.#hinted = { address: active.address }
    this.#failedAttempts = 0
    for (const [address, peer] of this.#peers) {
      if (peer === active || this.voters.some((voter) => voter.address === address)) continue
      peer.close()
      this.#peers.delete(address)
    }
    this.#deps.votersStore?.save(voters)
  }

  #listed(): readonly NodeEndpoint[] {
    const seeds = this.#failedAttempts < SEEDS_AFTER_ATTEMPTS ? [] : this.#deps.controllers()
    return [...this.voters, ...this.#suggested, ...seeds]
  }

  /** Returns the addresses to try, in order. */
  #candidates(): readonly string[] {
    return [...new Set(this.#listed().map(({ address }) => address))]
  }

  /** Returns the connection to the controller that should be tried next. */
  current(): Peer {
    const candidates = this.#candidates()
    const address = this.#hinted?.address ?? candidates[this.#position % candidates.length]!
    return getOrCreate(this.#peers, address, () =>
      dialNode(this.#deps.network, address, () => this.#recipient(address))
    )
  }

  /**
   * Any controller can redirect this broker, and a listed address may be that of a load balancer, or of a controller
   * that has replaced the listed one. The listed id is therefore stated only after a response without a hint. Otherwise
   * a connection to the wrong controller, such as a removed one, would hide the active one for as long as it lasts.
   */
  #recipient(address: string): Recipient {
    const hintedId = this.#hinted?.address === address ? this.#hinted.id : undefined
    const id =
      hintedId ?? (this.#doubted.has(address) ? this.#listed().find((one) => one.address === address)?.id : undefined)
    return { clusterId: this.#deps.clusterId, node: id === undefined ? 'controller' : nodeName('controller', id) }
  }

  /** Switches from an inactive controller to the address in `hint`, or else to the next controller in the list. */
  redirect(inactive: Peer, hint: NodeEndpoint | undefined): void {
    if (this.#closed || this.current() !== inactive) return
    // If the hint names the address that sent it, the connection may lead to the wrong node. A call with the id shows that.
    if (hint?.address && (hint.address !== inactive.address || hint.id !== this.#hinted?.id)) {
      this.#hinted = hint
      return
    }
    this.switchController(inactive)
    this.#doubted.add(inactive.address)
  }

  /** Switches from a failed controller to the next one in the list. */
  switchController(failed: Peer): void {
    if (this.#closed || this.current() !== failed) return
    this.#doubted.delete(failed.address)
    this.#failedAttempts++
    const candidates = this.#candidates()
    this.#hinted = undefined
    // A hinted address may not be in the list. Advance anyway, or the same controller would repeat its stale hint.
    const at = candidates.indexOf(failed.address)
    this.#position = ((at === -1 ? this.#position : at) + 1) % candidates.length
  }

  /** Logs a failure to reach a controller, at most once per `LOG_INTERVAL_MS` for each address. */
  logUnreachable({ address }: Peer, error: Error): void {
    const { clock, logger } = this.#deps
    if (this.#closed || !this.#logThrottle.allows(address, clock.monotonicMs())) return
    logger.warn(
      'cannot reach controller, retrying; check that it is running and that the `controllers` setting is correct',
      {
        address,
        error: error.message
      }
    )
  }

  /**
   * Calls the active controller, trying each candidate until `timeoutMs` has elapsed. Rejects with a WeirError (the
   * controller's error, or REQUEST_TIMED_OUT) or a NetworkError. A call that loses its connection has an unknown
   * outcome, so it is retried only if `isIdempotent` is set. With `skipsOtherClusters`, INCONSISTENT_CLUSTER_ID is
   * final only if it comes from a voter, because the address of a removed controller may belong to another cluster.
   */
  async call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    timeoutMs: number,
    options: {
      readonly isIdempotent?: boolean
      readonly skipsOtherClusters?: boolean
      readonly forwarded?: ForwardedCaller
      /** Builds the request for each retry. An attempt that failed with NOT_CONTROLLER may still be committed. */
      readonly retryRequest?: () => Req
    } = {}
  ): Promise<Res> {
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    for (let attempt = request; ; attempt = options.retryRequest?.() ?? request) {
      const leftMs = deadlineMs - this.#deps.clock.monotonicMs()
      if (leftMs <= 0) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `no active controller responded within ${timeoutMs} ms`,
          '`weir cluster health` shows which controllers are down'
        )
      }
      const peer = this.current()
      try {
        const response = await peer.call(method, attempt, leftMs, options.forwarded)
        this.#foreign = undefined
        return response
      } catch (error) {
        if (error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER) {
          this.redirect(peer, error.leader)
        } else if (error instanceof NetworkError && mismatchOf(error) !== undefined) {
          this.logUnreachable(peer, error)
          this.switchController(peer)
          if (mismatchOf(error)!.isOtherCluster) this.#noteOtherCluster(peer, error)
        } else if (options.skipsOtherClusters === true && this.#isSeedOfOtherCluster(peer, error)) {
          this.logUnreachable(peer, error)
          this.switchController(peer)
        } else {
          if (error instanceof NetworkError) {
            this.logUnreachable(peer, error)
            this.switchController(peer)
          }
          if (options.isIdempotent !== true || !(error instanceof NetworkError)) throw error
        }
      }
      await sleep(this.#deps.timers, RETRY_MS)
    }
  }

  /** Throws if every voter belongs to another cluster and always has, which means that a setting is wrong. */
  #noteOtherCluster(peer: Peer, error: NetworkError): void {
    const foreign = this.#foreign?.add(peer.address)
    if (foreign === undefined || !this.voters.every(({ address }) => foreign.has(address))) return
    throw weirError(
      'INCONSISTENT_CLUSTER_ID',
      `cannot use the controller at ${peer.address}: ${mismatchOf(error)!.reason}`,
      'check the `cluster.id` and `controllers` settings'
    )
  }

  #isSeedOfOtherCluster(peer: Peer, error: unknown): error is WeirError {
    const isOtherCluster = error instanceof WeirError && error.code === ErrorCode.INCONSISTENT_CLUSTER_ID
    return isOtherCluster && this.#learned.length > 0 && !this.#learned.some(({ address }) => address === peer.address)
  }

  close(): void {
    this.#closed = true
    for (const peer of this.#peers.values()) peer.close()
  }
}
