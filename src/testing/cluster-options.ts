// The options of `startCluster`, and their validation.

import { NEW_TOPIC } from '../client/admin/admin-arguments.ts'
import {
  applyRule,
  BOOLEAN,
  CHECKED_ON_USE,
  defaultingTo,
  dictionaryOf,
  INTEGER,
  listOf,
  orOneOf,
  STRING,
  tuning
} from '../client/arguments/argument-rules.ts'
import { shape } from '../client/arguments/argument-shape.ts'
import type { NewTopic } from '../client/types.ts'

/** The default number of controllers, and of brokers. */
export const NODES_DEFAULT = 3

/** Options for `startCluster`. */
export interface ClusterOptions {
  /** The number of controllers. Default: 3. */
  readonly controllers?: number
  /** The number of brokers. Default: 3. */
  readonly brokers?: number
  /**
   * Stores all data in this directory instead of in memory. If the directory holds the data of an earlier cluster, that
   * cluster is resumed, and `controllers` must be unchanged.
   */
  readonly directory?: string
  /** The brokers' `remote.storage.url`, such as `file:///tmp/bucket`. Uploads then run every second. */
  readonly bucket?: string
  /** Topics to create before `startCluster` resolves. A topic that already exists in `directory` is left unchanged. */
  readonly topics?: readonly NewTopic[]
  /** The rack of each broker, in order of broker id. Default: no racks. */
  readonly racks?: readonly string[]
  /** The `broker.host.id` of each broker, in order of broker id. Default: none. */
  readonly hostIds?: readonly string[]
  /** Additional settings for every broker, with the same keys as in a configuration file. */
  readonly brokerConfig?: Readonly<Record<string, string>>
  /** Additional settings for every controller, with the same keys as in a configuration file. */
  readonly controllerConfig?: Readonly<Record<string, string>>
  /** Serves the web console on every broker, at its `consoleUrl`. Default: false. */
  readonly console?: boolean
  /** The minimum level of the log lines written to stderr. Default: `'silent'`. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

const CLUSTER_OPTIONS = shape<ClusterOptions>(
  {
    controllers: defaultingTo(INTEGER, NODES_DEFAULT),
    brokers: defaultingTo(INTEGER, NODES_DEFAULT),
    directory: STRING,
    bucket: STRING,
    topics: orOneOf(listOf(NEW_TOPIC), ''),
    hostIds: listOf(CHECKED_ON_USE),
    racks: orOneOf(listOf(CHECKED_ON_USE, { allowsGaps: true }), false, '', 0),
    brokerConfig: dictionaryOf(CHECKED_ON_USE),
    controllerConfig: dictionaryOf(CHECKED_ON_USE),
    console: BOOLEAN,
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

/** Throws INVALID_REQUEST if the options are invalid. */
export function checkClusterOptions(options: ClusterOptions): void {
  applyRule(orOneOf(CLUSTER_OPTIONS, false, '', 0), options, 'startCluster', 'options')
}
