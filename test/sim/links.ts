// The links between hosts, one for each direction: the latency of a packet, and whether the link is cut.

import type { Random } from '../../src/ports.ts'
import type { World } from './world.ts'

interface Link {
  readonly from: string
  readonly to: string
  /** Typical latency, ms. */
  readonly baseMs: number
  slowMs: number
  cuts: number
}

export class Links {
  readonly #random: Random
  /** In the order of their first use. */
  readonly #links: Link[] = []
  /** By sender, then by receiver. */
  readonly #byHosts = new Map<string, Map<string, Link>>()
  /** Called when a link is healed. */
  readonly onHealed = new Set<(from: string, to: string) => void>()
  readonly onCut = new Set<(from: string, to: string) => void>()
  /** One in this many packets takes much longer; 0: none. */
  tailOneIn = 300
  /** The typical latency of each link is drawn from this range, ms. */
  baseMs: readonly [number, number] = [0.05, 0.8]

  constructor(world: World) {
    this.#random = world.random.fork('links')
  }

  isCut(from: string, to: string): boolean {
    return this.#link(from, to).cuts > 0
  }

  /** Latency of one packet, ms. */
  latency(from: string, to: string): number {
    const link = this.#link(from, to)
    let ms = link.baseMs * (0.8 + unit(this.#random) * 0.8)
    if (link.slowMs > 0) ms += link.slowMs * unit(this.#random)
    if (this.tailOneIn > 0 && this.#random.below(this.tailOneIn) === 0) ms += 40 * power(unit(this.#random), 3)
    return ms
  }

  cut(from: string, to: string): void {
    const link = this.#link(from, to)
    if (link.cuts++ > 0) return
    for (const tell of this.onCut) tell(from, to)
  }

  /** Undoes one `cut`. */
  heal(from: string, to: string): void {
    const link = this.#link(from, to)
    if (link.cuts === 0 || --link.cuts > 0) return
    for (const tell of this.onHealed) tell(from, to)
  }

  /** Adds up to `ms` to the latency of each packet; 0 ends that. */
  slow(from: string, to: string, ms: number): void {
    this.#link(from, to).slowMs = ms
  }

  healAll(): void {
    for (const link of this.#links) {
      link.slowMs = 0
      if (link.cuts === 0) continue
      link.cuts = 0
      for (const tell of this.onHealed) tell(link.from, link.to)
    }
  }

  /** Time until a sender retransmits lost packets, ms. */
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

/** Uniform in [0, 1). */
export function unit(random: Random): number {
  return random.uint32() / 2 ** 32
}

/** Rounded to 24 bits: the last bit of `**` differs between releases of Node.js, and a seed must replay on all. */
export function power(base: number, exponent: number): number {
  return Math.fround(base ** exponent)
}
