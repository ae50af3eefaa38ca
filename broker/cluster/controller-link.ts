// Finds the active controller and keeps a connection to it. It follows leader hints, or else tries each controller in
// turn.

import { ErrorCode, WeirError, weirError } from '../../src/base/error-code.ts'
import { sleep } from '../../src/base/async.ts'
import { LogThrottle } from '../../src/base/log-throttle.ts'
import {
  NetworkError,
  type Clock,
  type ForwardedCaller,
  type Logger,
  type Method,
  type Network,
  type Peer,
  type Timers
} from '../../src/ports.ts'

const RETRY_MS = 25
const LOG_INTERVAL_MS = 30_000

export interface ControllerLinkDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly network: Network
  readonly logger: Logger
  /**
   * Returns all controllers, in any order. It is called for each attempt, because a test cluster learns its ports after
   * startup.
   */
  controllers(): readonly { readonly id: number; readonly address: string }[]
}

export class ControllerLink {
  readonly #deps: ControllerLinkDependencies
  readonly #peers = new Map<string, Peer>()
  readonly #logThrottle = new LogThrottle<string>(LOG_INTERVAL_MS)
  #position = 0
  #hinted: string | undefined
  #closed = false

  constructor(deps: ControllerLinkDependencies) {
    this.#deps = deps
  }

  /** Returns the connection to the controller that should be tried next. */
  current(): Peer {
    const controllers = this.#deps.controllers()
    const address = this.#hinted ?? controllers[this.#position % controllers.length]!.address
    let peer = this.#peers.get(address)
    if (peer === undefined) {
      peer = this.#deps.network.dial(address)
      this.#peers.set(address, peer)
    }
    return peer
  }

  /**
   * Switches from a failed or inactive controller to the address in `hint`, or else to the next controller in the list.
   */
  switchController(failed: Peer, hint?: string): void {
    if (this.#closed || this.current() !== failed) return
    if (hint !== undefined && hint !== '' && hint !== failed.address) {
      this.#hinted = hint
      return
    }
    const controllers = this.#deps.controllers()
    const at = controllers.findIndex(({ address }) => address === failed.address)
    this.#hinted = undefined
    this.#position = (at + 1) % controllers.length
  }

  /** Logs a failure to reach a controller, at most once per `LOG_INTERVAL_MS` for each address. */
  logUnreachable({ address }: Peer, error: NetworkError): void {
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
   * outcome, so it is retried only if `isIdempotent` is set.
   */
  async call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    timeoutMs: number,
    options: {
      readonly isIdempotent?: boolean
      readonly forwarded?: ForwardedCaller
    } = {}
  ): Promise<Res> {
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    for (;;) {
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
        return await peer.call(method, request, leftMs, options.forwarded)
      } catch (error) {
        if (error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER) {
          this.switchController(peer, error.leader?.address)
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

  close(): void {
    this.#closed = true
    for (const peer of this.#peers.values()) peer.close()
  }
}
