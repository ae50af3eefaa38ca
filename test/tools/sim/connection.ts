// A simulated TCP connection between two processes. Each direction is ordered and reliable while the connection is
// open. A cut link delays frames until the link heals or the keepalive expires. Killing a process resets its
// connections.

import { NetworkError, type Random } from '../../../src/lib/ports.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { unit, type Links } from './links.ts'
import type { World } from './world.ts'

/** The keepalive timeout. An endpoint that receives nothing closes the connection after one to two timeout periods. */
export const KEEPALIVE_MS = 10_000

/** The part of the network that a connection uses. */
export interface ConnectionNetwork {
  readonly world: World
  readonly links: Links
  readonly random: Random
  /** When a cut link heals, each stalled connection is reset with a probability of 1 / `resetOneIn`. */
  readonly resetOneIn: number
  sending(host: string, path: string, kind: string): void
  forget(connection: Connection): void
}

/** A call or stream that uses a connection. */
export interface Exchange {
  connectionLost(error: NetworkError): void
}

interface Frame {
  readonly kind: string
  readonly detail: string
  readonly deliver: () => void
  readonly sum: number
}

export class ConnectionEnd {
  readonly host: string
  readonly lifetime: ProcessLifetime
  readonly exchanges = new Set<Exchange>()
  open = true
  onClosed: (() => void) | undefined

  constructor(host: string, lifetime: ProcessLifetime) {
    this.host = host
    this.lifetime = lifetime
  }
}

/** The frames in flight in one direction. */
class Direction {
  /** The frames that were sent but not yet delivered, in order. */
  readonly queue: Frame[] = []
  lastArrivalMs = 0
  /** True if a frame was lost on a cut link. Nothing is delivered until that frame is retransmitted. */
  stalled = false
  /** The number of frames that have been held back during the current stall. */
  missed = 0
  /** True if no more frames can be sent, because the sender lost power or the connection was reset. */
  severed = false
}

export class Connection {
  readonly client: ConnectionEnd
  readonly server: ConnectionEnd
  readonly #network: ConnectionNetwork
  readonly #directions: readonly [Direction, Direction] = [new Direction(), new Direction()]
  #cuts = 0

  constructor(network: ConnectionNetwork, client: ConnectionEnd, server: ConnectionEnd) {
    this.#network = network
    this.client = client
    this.server = server
  }

  get dead(): boolean {
    return !this.client.open && !this.server.open
  }

  other(end: ConnectionEnd): ConnectionEnd {
    return end === this.client ? this.server : this.client
  }

  /**
   * Sends a frame, which is delivered after all earlier frames from the same endpoint. `sum` is the checksum of the
   * frame, for the trace hash.
   */
  send(from: ConnectionEnd, kind: string, detail: string, deliver: () => void, sum = 0): void {
    if (!from.open || !from.lifetime.alive) return
    this.#network.sending(from.host, kind, detail)
    // The `sending` hook may have killed the sender.
    if (from.lifetime.alive) this.#push(from, { kind, detail, deliver, sum })
  }

  /**
   * Called when the process that owns the endpoint `end` is killed. Data that the process already wrote is still
   * delivered, followed by a reset.
   */
  onKilled(end: ConnectionEnd): void {
    if (!end.open) return
    end.open = false
    end.exchanges.clear()
    this.#fin(end, 'connection reset by peer')
  }

  /** Handles a power loss at the given endpoint. That endpoint sends nothing more, not even a FIN or a reset. */
  onPowerLoss(end: ConnectionEnd): void {
    if (!end.open) return
    end.open = false
    end.exchanges.clear()
    this.#direction(end).severed = true
    if (this.#direction(end).stalled) this.#direction(end).queue.length = 0
    this.#armKeepalive(this.other(end), () => true)
  }

  /**
   * Delivers a TCP reset to the endpoint `end`. The remote machine has rebooted and no longer knows this connection.
   */
  onPeerRebooted(end: ConnectionEnd): void {
    const { world, links } = this.#network
    world.after(links.retransmitMs(), end.lifetime, 'rst', () => {
      this.#lost(end, 'connection reset by peer')
    })
  }

  /** Closes the connection on behalf of the given endpoint. Frames that were already sent are still delivered. */
  close(end: ConnectionEnd, reason: string): void {
    if (!end.open) return
    this.#fin(end, 'connection closed by peer')
    this.#lost(end, reason)
  }

  /** Resets the connection. The two endpoints detect the reset at different times. */
  reset(): void {
    for (const end of [this.client, this.server]) {
      this.#direction(end).severed = true
      this.#network.world.after(
        this.#network.links.latency(this.client.host, this.server.host),
        end.lifetime,
        'reset',
        () => {
          this.#lost(end, 'connection reset')
        }
      )
    }
  }

  linkCut(from: string, to: string): void {
    const concerned = this.#endOn(from, to)
    if (concerned === undefined) return
    const cut = ++this.#cuts
    for (const end of [this.client, this.server]) this.#armKeepalive(end, () => this.#cuts === cut)
  }

  /** Handles a healed link, by either retransmitting the delayed frames or resetting the connection. */
  linkHealed(from: string, to: string): void {
    const end = this.#endOn(from, to)
    if (end === undefined) return
    this.#cuts++
    const direction = this.#direction(end)
    const { world, links, resetOneIn, random } = this.#network
    if (!direction.stalled) return
    if (random.below(resetOneIn) === 0) return this.reset()
    world.after(
      links.retransmitMs(),
      undefined,
      'retransmit',
      () => {
        if (links.isCut(from, to)) return
        direction.stalled = false
        for (; direction.missed > 0; direction.missed--) this.#scheduleArrival(end, 'again', from)
      },
      `${from}>${to}`
    )
  }

  // ---------------------------------------------------------------------------------------------------------

  #fin(from: ConnectionEnd, reason: string): void {
    this.#push(from, {
      kind: 'fin',
      detail: '',
      deliver: () => {
        this.#lost(this.other(from), reason)
      },
      sum: 0
    })
  }

  #push(from: ConnectionEnd, frame: Frame): void {
    const direction = this.#direction(from)
    if (direction.severed || !this.other(from).open) return
    direction.queue.push(frame)
    this.#scheduleArrival(from, frame.kind, frame.detail, frame.sum)
  }

  /** Schedules an event that delivers the oldest queued frame. */
  #scheduleArrival(from: ConnectionEnd, kind: string, detail: string, sum = 0): void {
    const to = this.other(from)
    const direction = this.#direction(from)
    const { world, links } = this.#network
    const atMs = Math.max(direction.lastArrivalMs, world.nowMs + links.latency(from.host, to.host))
    direction.lastArrivalMs = atMs
    world.after(
      atMs - world.nowMs,
      to.lifetime,
      kind,
      () => {
        if (!to.open) return
        if (direction.stalled || links.isCut(from.host, to.host)) {
          direction.stalled = true
          direction.missed++
        } else direction.queue.shift()?.deliver()
      },
      detail,
      sum
    )
  }

  #armKeepalive(end: ConnectionEnd, still: () => boolean): void {
    const { world, random } = this.#network
    world.after(KEEPALIVE_MS * (1 + unit(random)), end.lifetime, 'keepalive', () => {
      if (still()) this.close(end, `keepalive timed out after ${KEEPALIVE_MS} ms`)
    })
  }

  #lost(end: ConnectionEnd, reason: string): void {
    if (!end.open) return
    end.open = false
    this.#network.forget(this)
    const error = new NetworkError('UNAVAILABLE', `lost the connection to ${this.other(end).host}: ${reason}`)
    const exchanges = [...end.exchanges]
    end.exchanges.clear()
    for (const exchange of exchanges) exchange.connectionLost(error)
    end.onClosed?.()
  }

  #direction(from: ConnectionEnd): Direction {
    return this.#directions[from === this.client ? 0 : 1]
  }

  /** Returns the endpoint on host `from`, or undefined if this connection is not between the hosts `from` and `to`. */
  #endOn(from: string, to: string): ConnectionEnd | undefined {
    if (this.client.host === from && this.server.host === to) return this.client
    return this.server.host === from && this.client.host === to ? this.server : undefined
  }
}
