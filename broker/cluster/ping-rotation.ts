// Chooses the peers that a broker pings in each round although it has no reason to suspect them.

import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import { hostOfBroker } from '../../src/lib/metadata/broker-host.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'

function byHost(a: BrokerImage, b: BrokerImage): number {
  if (hostOfBroker(a) === hostOfBroker(b)) return a.id - b.id
  return hostOfBroker(a) < hostOfBroker(b) ? -1 : 1
}

export class PingRotation {
  readonly #brokerId: number
  readonly #peersPerRound: number
  /** The brokers from which `#ring` was computed. */
  #brokers: MetadataImage['brokers'] | undefined
  /** The other brokers in order of host, starting after this one. */
  #ring: readonly number[] = []
  #round = 0

  constructor(brokerId: number, peersPerRound: number) {
    this.#brokerId = brokerId
    this.#peersPerRound = peersPerRound
  }

  /**
   * Returns the peers of the next round, or undefined if every round includes all of them. They are spread evenly over
   * the ring, because pings between the brokers of one host do not test the network.
   */
  next({ brokers, featureLevel }: Pick<MetadataImage, 'brokers' | 'featureLevel'>): ReadonlySet<number> | undefined {
    if (featureLevel < FEATURE_LEVELS.pingRotation || brokers.size - 1 <= this.#peersPerRound) return undefined
    if (brokers !== this.#brokers) {
      const ids = [...brokers.values()].sort(byHost).map(({ id }) => id)
      const own = ids.indexOf(this.#brokerId)
      this.#brokers = brokers
      this.#ring = own < 0 ? ids : [...ids.slice(own + 1), ...ids.slice(0, own)]
    }
    const period = Math.ceil(this.#ring.length / this.#peersPerRound)
    const turn = this.#round++ % period
    return new Set(this.#ring.filter((_, index) => index % period === turn))
  }
}
