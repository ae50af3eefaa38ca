// The options of `startCluster`, and their validation.

import { NEW_TOPIC } from '../client/admin/admin-arguments.ts'
import {
  applyRule,
  CHECKED_ON_USE,
  dictionaryOf,
  INTEGER,
  listOf,
  STRING,
  tuning
} from '../client/arguments/argument-rules.ts'
import { shape } from '../client/arguments/argument-shape.ts'
import type { NewTopic } from '../client/types.ts'

export interface ClusterOptions {
  /** Default 3. */
  readonly controllers?: number
  /** Default 3. */
  readonly brokers?: number
  /**
   * Keeps everything in this directory instead of memory. A cluster that was closed there goes on, with the same number
   * of controllers.
   */
  readonly directory?: string
  /** Made before `startCluster` resolves; one that is in `directory` already stays as it is. */
  readonly topics?: readonly NewTopic[]
  /** Racks of broker 1, 2 …; default: none. */
  readonly racks?: readonly string[]
  /** More configuration for each broker or controller, as in a configuration file. */
  readonly brokerConfig?: Readonly<Record<string, string>>
  readonly controllerConfig?: Readonly<Record<string, string>>
  /** Least severe log line written to stderr. Default: silent. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

const CLUSTER_OPTIONS = shape<ClusterOptions>(
  {
    controllers: INTEGER,
    brokers: INTEGER,
    directory: STRING,
    topics: listOf(NEW_TOPIC),
    racks: listOf(STRING),
    brokerConfig: dictionaryOf(CHECKED_ON_USE),
    controllerConfig: dictionaryOf(CHECKED_ON_USE),
    logLevel: tuning(CHECKED_ON_USE)
  },
  {
    aliases: {
      numBrokers: 'brokers',
      brokerCount: 'brokers',
      numControllers: 'controllers',
      controllerCount: 'controllers',
      dir: 'directory',
      data: 'directory',
      dataDir: 'directory',
      config: 'brokerConfig',
      configs: 'brokerConfig'
    }
  }
)

/** Throws INVALID_REQUEST. */
export function checkClusterOptions(options: ClusterOptions): void {
  applyRule(CLUSTER_OPTIONS, options, 'startCluster', 'options')
}
