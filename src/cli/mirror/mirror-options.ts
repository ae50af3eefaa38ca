// The options that `weir mirror create` and `weir mirror update` share, and their conversion to the SDK's arguments.

import type { Command } from 'commander'

import type { MirrorChange, MirrorListing, MirrorSource, MirrorUpdate } from '../../client/types.ts'
import { parseSize } from '../../lib/config/units.ts'
import { SOURCE_REGISTRY } from '../../lib/metadata/mirror.ts'
import { option, type CommandRun } from '../command-run.ts'
import { collectText, integer, quoted, UsageError } from '../parse.ts'
import { parseSourceAddresses, readClientProperties, readRegistryProperties } from './client-properties.ts'

type Filter = MirrorListing['settings']['topics']

export interface MirrorOptions {
  readonly from?: string
  readonly sourceConfig?: string
  readonly topic?: readonly string[]
  readonly excludeTopic?: readonly string[]
  readonly group?: readonly string[]
  readonly excludeGroup?: readonly string[]
  readonly resetFilters?: boolean
  readonly acls?: boolean
  readonly schemaRegistry?: string | false
  readonly schemaRegistryConfig?: string
  readonly rate?: number
  readonly replicationFactor?: number
}

export function addMirrorOptions(command: Command): Command {
  return command
    .option('--from <host:port,…>', 'Kafka addresses of the source (default: those in --source-config)')
    .option('--source-config <file>', 'client.properties or librdkafka file with the TLS and SASL settings')
    .option('--topic <pattern>', 'copy only these topics; * and ? are wildcards (repeatable)', option(collectTopics))
    .option('--exclude-topic <pattern>', 'do not copy these topics (repeatable)', option(collectTopics))
    .option('--group <pattern>', 'copy only these groups and queues (repeatable)', option(collectText))
    .option('--exclude-group <pattern>', 'do not copy these groups and queues (repeatable)', option(collectText))
    .option('--acls', 'also copy ACLs')
    .option('--schema-registry <url>', "follow this schema registry, keeping its ids; `source` is a Weir source's own")
    .option('--schema-registry-config <file>', 'properties file with its credentials (default: --source-config)')
    .option('--rate <bytes>', 'throttle in bytes per second, such as 50MB, or 0 for none', option(parseRate))
    .option('--replication-factor <n>', 'replicas of each new copy', option(integer(1, 32_767)))
}

/** Collects topic names or patterns, which may be separated by commas. */
export function collectTopics(text: string, previous: readonly string[] = []): string[] {
  const patterns = text.split(',').map((part) => part.trim())
  if (patterns.every((pattern) => /^[\w.*?-]+$/.test(pattern) && pattern !== '.*')) return [...previous, ...patterns]
  throw new UsageError(`invalid topic ${quoted(text)}`, 'patterns are not regular expressions: * matches any text')
}

function parseRate(text: string): number {
  const bytes = /^\d+$/.test(text) ? Number(text) : (parseSize(text) ?? NaN)
  if (Number.isSafeInteger(bytes)) return bytes
  throw new UsageError(`invalid rate ${quoted(text)}`, 'expected bytes per second, such as 500KB or 50MB')
}

/** `current` is the source that an update replaces. */
export function sourceOf(run: CommandRun, { from, sourceConfig }: MirrorOptions, current?: MirrorSource): MirrorSource {
  if (sourceConfig === undefined && (current?.tls ?? current?.sasl) !== undefined) {
    throw new UsageError('stored credentials are never sent to a new address', 'pass --source-config again')
  }
  const warn = (message: string) => {
    run.note(`warning: ${message}`)
  }
  const file = sourceConfig === undefined ? undefined : readClientProperties(sourceConfig, warn)
  const given = from === undefined ? undefined : parseSourceAddresses(from)
  const bootstrap = [given, file?.bootstrap, current?.bootstrap].find((addresses) => addresses?.length)
  if (bootstrap !== undefined) return { ...file, bootstrap }
  throw new UsageError('missing the address of the source', 'pass --from HOST:PORT')
}

/** Patterns are added to the `current` ones, so that excluding a topic does not start copying those excluded before. */
export function settingsOf(options: MirrorOptions, current?: MirrorListing['settings']): Omit<MirrorUpdate, 'source'> {
  const extend = (old: Filter | undefined, include: readonly string[] = [], exclude: readonly string[] = []) => {
    if (options.resetFilters === true) return { include, exclude }
    if (include.length + exclude.length === 0) return undefined
    if (old !== undefined) rejectNarrowing(old, include)
    return { include, exclude }
  }
  const topics = extend(current?.topics, options.topic, options.excludeTopic)
  const groups = extend(current?.groups, options.group, options.excludeGroup)
  return {
    ...(current === undefined || options.resetFilters === true
      ? { topics, groups }
      : { addTopics: topics, addGroups: groups }),
    copyAcls: options.acls,
    schemaRegistry: registryOf(options),
    bytesPerSecond: options.rate,
    replicationFactor: options.replicationFactor
  }
}

function registryOf({
  schemaRegistry: url,
  schemaRegistryConfig,
  sourceConfig
}: MirrorOptions): MirrorChange['schemaRegistry'] {
  const path = schemaRegistryConfig ?? (url === SOURCE_REGISTRY.url ? undefined : sourceConfig)
  if (typeof url === 'string') return { url, ...(path !== undefined && readRegistryProperties(path)) }
  if (schemaRegistryConfig !== undefined) throw new UsageError('--schema-registry-config requires --schema-registry')
  return url
}

function rejectNarrowing(old: Filter, include: readonly string[]): void {
  const selectsAll = old.include.length === 0
  const narrowing = include.find((pattern) => selectsAll && !old.exclude.includes(pattern))
  if (narrowing !== undefined) {
    throw new UsageError(
      `cannot add ${quoted(narrowing)}: the mirror already selects every name that is not excluded`,
      'to replace all topic and group patterns, add --reset-filters'
    )
  }
}
