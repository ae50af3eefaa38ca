// Kafka's broker logger resource. A broker has one logger, `root`. As in Kafka, a level that is set here is not stored.
// It applies until the broker restarts or its log.level changes.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { BROKER_KEYS, BrokerConfig } from '../../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../../src/lib/config/live-config.ts'
import type { Logger } from '../../../src/lib/ports.ts'

export const ROOT_LOGGER = 'root'

/** Maps Kafka's log levels to the nearest value of log.level. */
const LEVELS: ReadonlyMap<string, BrokerConfig['log.level']> = new Map([
  ['TRACE', 'debug'],
  ['DEBUG', 'debug'],
  ['INFO', 'info'],
  ['WARN', 'warn'],
  ['ERROR', 'error'],
  ['FATAL', 'error']
])

export class BrokerLoggers {
  readonly #config: BrokerConfig
  readonly #logger: Logger
  #override: string | undefined

  constructor(live: LiveConfig<typeof BROKER_KEYS>, logger: Logger) {
    this.#config = live.values
    this.#logger = logger
    live.onChange(['log.level'], () => {
      this.#override = undefined
    })
  }

  /** The level of the root logger, by its name in Kafka. */
  get level(): string {
    const configured = this.#config['log.level']
    return this.#override ?? (configured === 'silent' ? 'OFF' : configured.toUpperCase())
  }

  /** `level` must have passed `checkLevel`. */
  setLevel(level: string): void {
    this.#override = level
    this.#logger.setLevel?.(LEVELS.get(level)!)
  }

  /** Returns an error unless `resourceName` is the id of this broker. */
  checkBroker(resourceName: string): Fault | undefined {
    const id = this.#config['node.id']
    if (resourceName === String(id)) return undefined
    return fault(
      'INVALID_REQUEST',
      `broker ${id} received a request for the loggers of broker "${resourceName}"`,
      'send it to the broker that it names'
    )
  }
}

export function checkLogger(name: string): Fault | undefined {
  if (name === ROOT_LOGGER) return undefined
  return fault('INVALID_CONFIG', `logger ${name} does not exist`, `the only logger is ${ROOT_LOGGER}`)
}

export function checkLevel(level: string): Fault | undefined {
  if (LEVELS.has(level)) return undefined
  return fault('INVALID_CONFIG', `invalid log level ${level}: expected one of ${[...LEVELS.keys()].join(', ')}`)
}
