// Models the one-way links between hosts. Each link has a latency and can be cut.

import type { Random } from '../../../src/lib/ports.ts'
import type { World } from './world.ts'

interface Link {
  readonly from: string
  readonly to: string
  /** The typical latency of the link. */
  baseMs: number
  slowMs: number
  cuts: number
}

/** The most that a rare slow packet adds to its latency. */
export const TAIL_MS_MAX = 40

export class Links {
  readonly #random: Random
  /** All links, in order of first use. */
  readonly #links: Link[] = []
  /** The links, keyed by sender and then by receiver. */
  readonly #byHosts = new Map<string, Map<string, Link>>()
  /** The listeners to call when a link is healed. */
  readonly onHealed = new Set<(from: string, to: string) => void>()
  readonly onCut = new Set<(from: string, to: string) => void>()
  /** One in this many packets has an extra tail latency of up to 40 ms. 0 disables tail latency. */
  tailOneIn = 300
  /** The range from which the typical latency of each link is chosen. */
  baseMs: readonly [number, number] = [0.05, 0.8]

  constructor(world: World) {
    this.#random = world.random.fork('links')
  }

  isCut(from: string, to: string): boolean {
    return this.#link(from, to).cuts > 0
  }

  /** Returns a random latency for one packet, in milliseconds. */
  latency(from: string, to: string): number {
    const link = this.#link(from, to)
    let ms = link.baseMs * (0.8 + unit(this.#random) * 0.8)
    if (link.slowMs > 0) ms += link.slowMs * unit(this.#random)
    if (this.tailOneIn > 0 && this.#random.below(this.tailOneIn) === 0) ms += TAIL_MS_MAX * power(unit(this.#random), 3)
    return ms
  }

  cut(from: string, to: string): void {
    const link = this.#link(from, to)
    if (link.cuts++ > 0) return
    for (const listener of this.onCut) listener(from, to)
  }

  /** Undoes one call of `cut`. The link is restored when all cuts have been undone. */
  heal(from: string, to: string): void {
    const link = this.#link(from, to)
    if (link.cuts === 0 || --link.cuts > 0) return
    for (const listener of this.onHealed) listener(from, to)
  }

  /** Adds up to `ms` to the latency of each packet. Pass 0 to restore the normal latency. */
  slow(from: string, to: string, ms: number): void {
    this.#link(from, to).slowMs = ms
  }

  /** Sets the typical latency between two hosts, in both directions. */
  setDistance(one: string, other: string, baseMs: number): void {
    this.#link(one, other).baseMs = baseMs
    this.#link(other, one).baseMs = baseMs
  }

  healAll(): void {
    for (const link of this.#links) {
      link.slowMs = 0
      if (link.cuts === 0) continue
      link.cuts = 0
      for (const listener of this.onHealed) listener(link.from, link.to)
    }
  }

  /** Returns a random delay after which a sender retransmits lost packets. */
  retransmitMs(): number {
    return 5 + 400 * power(unit(this.#random), 2)
  }

  #link(from: string, to: string): Link {
    let byReceiver = this.#byHosts.get(from)
    if (byReceiver === undefined) this.#byHosts.set(from, (byReceiver = new Map<string, Link>()))
    let link = byReceiver.get(to)
    if (link === undefined) {
      const [low, high] = this.baseMs
      link = { from, to, baseMs: low + (high - low) * unit(this.#random), slowMs: 0, cuts: 0 }
      byReceiver.set(to, link)
      this.#links.push(link)
    }
    return link
  }
}

/** Returns a uniformly distributed number in [0, 1). */
export function unit(random: Random): number {
  return random.uint32() / 2 ** 32
}

/** Returns `base ** exponent` in single precision, because the last bit of `**` differs between Node.js versions. */
export function power(base: number, exponent: number): number {
  return Math.fround(base ** exponent)
}
