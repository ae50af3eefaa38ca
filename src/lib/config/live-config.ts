// The configuration of a running broker or controller. Its dynamic settings follow the cluster's metadata.

import type { ConfigEntries, MetadataImage } from '../metadata/image.ts'
import type { Logger } from '../ports.ts'
import type { BrokerConfig } from './broker-keys.ts'
import { processShare } from './host-budgets.ts'
import { formatValue, type ConfigOf, type Key, type KeyTable, type ValueOf } from './key.ts'
import {
  brokerLayers,
  clusterLayers,
  hasSameLayers,
  layerValues,
  resolve,
  staticEntries,
  type Layer
} from './resolver.ts'
import { primaryName } from './topic-default-keys.ts'

export class LiveConfig<T extends KeyTable> {
  /** The current values. This object is updated in place, so do not copy it, or a dynamic value in it. */
  readonly values: ConfigOf<T>
  /** The node's static configuration; see `staticEntries`. */
  readonly file: ConfigEntries
  /** The number of brokers that share the host's budgets. `values` has this broker's share; see host-budgets.ts. */
  readonly processes: number
  readonly #table: KeyTable
  readonly #logger: Logger
  readonly #values: Record<string, ValueOf<Key>>
  readonly #dynamic: readonly (readonly [string, Key])[]
  readonly #listeners: { readonly names: readonly string[]; readonly listener: () => void }[] = []
  #image: MetadataImage | undefined
  /** The reasons that `#reportOverrides` has logged and that still hold. */
  #overrides: readonly string[] = []

  constructor(table: T, loaded: ConfigOf<T>, logger: Logger, processes = 1) {
    this.processes = processes
    this.#table = table
    this.#logger = logger
    this.#values = { ...loaded }
    this.values = this.#values as ConfigOf<T>
    this.file = staticEntries(table, this.#values)
    for (const [name, key] of Object.entries(table)) {
      const value = this.#values[name]
      if (value !== undefined) this.#values[name] = processShare(name, key, value, processes)
    }
    // Topic defaults are resolved for each topic instead.
    this.#dynamic = Object.entries(table).filter(([, key]) => key.dynamic === true && key.defaultFor === undefined)
    this.onChange(['log.level'], () => logger.setLevel?.(this.#values['log.level'] as BrokerConfig['log.level']))
  }

  /** False while the values come only from the file. Nothing may be deleted on the basis of such values. */
  get hasMetadata(): boolean {
    return this.#image !== undefined
  }

  /** Calls `listener` whenever one of the settings has changed, for example to reschedule a timer. */
  onChange(names: readonly (keyof T & string)[], listener: () => void): void {
    this.#listeners.push({ names, listener })
  }

  /** Resolves the dynamic settings again if necessary. A controller omits `brokerId`. */
  update(image: MetadataImage, brokerId?: number): void {
    const isCurrent = hasSameLayers(image, this.#image)
    this.#image = image
    if (isCurrent) return
    const { file } = this
    const layers = brokerId === undefined ? clusterLayers(image, file) : brokerLayers(image, { id: brokerId, file })
    this.#reportOverrides(layers)
    const changed: string[] = []
    for (const [name, key] of this.#dynamic) {
      const value = processShare(name, key, resolve(name, key, layers), this.processes)
      if (value === this.#values[name]) continue
      this.#logger.info('setting changed', { setting: name, value: formatValue(value) })
      changed.push(name)
      this.#values[name] = value
    }
    for (const { names, listener } of this.#listeners) if (names.some((name) => changed.includes(name))) listener()
  }

  /** Logs the settings of the file that another value overrides. The health report covers the `safest` layer. */
  #reportOverrides(layers: readonly Layer[]): void {
    const reasons = [...this.file].flatMap(([name, text]) => {
      const primary = primaryName(name)
      const values = layerValues(primary, this.#table[primary]!, layers).filter(({ source }) => source !== 'safest')
      const own = values.find((one) => one.source === 'static' && one.name === name)
      const first = values[0]!
      if (own === undefined || own.value === first.value) return []
      const origin = first.source === 'static' ? '' : `, which is set for the ${first.source},`
      return `${first.name}=${first.text}${origin} overrides ${name}=${text} in the file or environment`
    })
    for (const reason of reasons) {
      if (!this.#overrides.includes(reason)) this.#logger.warn('setting has no effect', { reason })
    }
    this.#overrides = reasons
  }
}
