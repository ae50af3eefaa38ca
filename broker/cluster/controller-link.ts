// Finds the active controller and keeps a connection to it: by the hint in an answer, else by asking each in turn.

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
  /** All controllers, in any order. Read at each attempt, since a test cluster learns its ports late. */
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

  /** The controller to try now. */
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

  /** Leaves a controller that failed or is not active, for the address in its hint or else the next in the list. */
  moveOn(failed: Peer, hint?: string): void {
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

  /** Logs the first failure to reach a controller, and then one in each interval. */
  logUnreachable({ address }: Peer, error: NetworkError): void {
    const { clock, logger } = this.#deps
    if (this.#closed || !this.#logThrottle.allows(address, clock.monotonicMs())) return
    logger.warn('cannot reach controller, retrying; check that it is running and the controllers setting', {
      address,
      error: error.message
    })
  }

  /**
   * Calls the active controller, looking for it until `timeoutMs` is over. Rejects with WeirError (the controller
   * refused, or REQUEST_TIMED_OUT) or NetworkError. A call whose connection was lost has an unknown outcome: it is sent
   * again only when it `mayRepeat`.
   */
  async call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    timeoutMs: number,
    options: {
      readonly mayRepeat?: boolean
      readonly forwarded?: ForwardedCaller
    } = {}
  ): Promise<Res> {
    const deadlineMs = this.#deps.clock.monotonicMs() + timeoutMs
    for (;;) {
      const leftMs = deadlineMs - this.#deps.clock.monotonicMs()
      if (leftMs <= 0) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `no active controller answered within ${timeoutMs} ms`,
          '`weir cluster health` shows which controllers are down'
        )
      }
      const peer = this.current()
      try {
        return await peer.call(method, request, leftMs, options.forwarded)
      } catch (error) {
        if (error instanceof WeirError && error.code === ErrorCode.NOT_CONTROLLER) {
          this.moveOn(peer, error.leader?.address)
        } else {
          if (error instanceof NetworkError) {
            this.logUnreachable(peer, error)
            this.moveOn(peer)
          }
          if (options.mayRepeat !== true || !(error instanceof NetworkError)) throw error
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
