// `weir config`: lists settings, validates configuration files, and shows or changes the configuration of a topic, group
// or broker. The list of settings comes from the same tables that validate files and requests.

import type { Command } from 'commander'

import type { ConfigValue } from '../../client/types.ts'
import {
  BROKER_KEYS,
  CONTROLLER_KEYS,
  formatValue,
  GROUP_KEYS,
  TOPIC_KEYS,
  type Key,
  type KeyTable
} from '../../lib/config/keys.ts'
import { collectPair, collectText, oneOf, UsageError } from '../parse.ts'
import { alterSettings, type SettingChanges } from '../alter-settings.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { NodeKind } from '../config-check.ts'
import { table } from '../output/table.ts'

const TABLES = { broker: BROKER_KEYS, controller: CONTROLLER_KEYS, topic: TOPIC_KEYS, group: GROUP_KEYS } as const
const KINDS = ['broker', 'controller', 'topic', 'group'] as const
type SettingKind = keyof typeof TABLES
const SCOPES = ['topic', 'broker', 'group'] as const
type SettingScope = (typeof SCOPES)[number]

const NODES = ['broker', 'controller'] as const

export function addConfig(program: Command, cli: CommandLine): void {
  const config = program.command('config').description('list, check and change configuration')
  config
    .command('list')
    .description('list all settings with their type, default, range and description')
    .option(
      '--node <kind>',
      `show only the settings of one kind: ${KINDS.join(', ')} (default: all)`,
      option((text) => oneOf(KINDS, text))
    )
    .action(cli.action(list))
  config
    .command('check')
    .argument('<file>', 'JSON or YAML configuration file')
    .description('validate a node configuration file and show the parsed values')
    .option(
      '--node <kind>',
      `node type: ${NODES.join(' or ')} (default: detected from the file)`,
      option((text) => oneOf(NODES, text))
    )
    .action(
      cli.action(async (run, file: string, options: { readonly node?: NodeKind }) =>
        (await import('../config-check.ts')).checkConfigFile(run, file, options.node)
      )
    )
  config
    .command('describe')
    .argument(
      '<kind>',
      'topic, broker or group',
      option((text) => oneOf(SCOPES, text))
    )
    .argument('[name]', 'topic name, broker id or group id (default: all brokers, or all groups that have settings)')
    .description('show the effective configuration and the source of each value')
    .option('--changed', 'show only settings that override the default')
    .action(cli.action(describe))
  config
    .command('alter')
    .argument(
      '<kind>',
      'topic, broker or group',
      option((text) => oneOf(SCOPES, text))
    )
    .argument('[name]', 'topic name, broker id or group id (default: all brokers)')
    .description('change dynamic configuration')
    .option('--set <k=v>', 'set a configuration value (repeatable)', option(collectPair))
    .option('--unset <key>', 'reset a setting to its default (repeatable)', option(collectText))
    .option('--dry-run', 'validate the change and show what it would delete, without applying it')
    .action(cli.action(alter))
}

interface KeyDocument {
  readonly node: SettingKind
  readonly key: string
  readonly type: Key['type']
  readonly unit: string | null
  /** The default value, or null if the setting is required. */
  readonly default: string | null
  readonly range: string | null
  readonly required: boolean
  /** True if the setting can be changed without a restart. */
  readonly dynamic: boolean
  readonly meaning: string
}

async function list(run: CommandRun, { node }: { readonly node?: SettingKind }): Promise<void> {
  const keys = KINDS.filter((kind) => node === undefined || node === kind).flatMap((kind) =>
    Object.entries<Key>(TABLES[kind] satisfies KeyTable).map(([name, key]) => documentOf(kind, name, key))
  )
  await run.print({ keys }, () =>
    table(
      [...(node === undefined ? ['scope'] : []), 'key', 'type', 'default', 'range', 'description'],
      keys.map((key) => [
        ...(node === undefined ? [key.node] : []),
        key.key,
        key.type,
        defaultText(key),
        key.range,
        key.meaning
      ])
    )
  )
}

async function describe(
  run: CommandRun,
  scope: SettingScope,
  given: string | undefined,
  { changed }: { readonly changed?: boolean }
): Promise<void> {
  if (given === undefined && scope === 'group') return describeGroups(run)
  if (given === undefined && scope === 'topic')
    throw new UsageError('missing topic name', 'usage: weir config describe topic NAME')
  const name = given ?? ''
  const { admin } = await run.connect()
  const all = await admin.describeConfigs({ scope, name }, { includeSynonyms: true })
  const settings = changed === true ? all.filter(({ source }) => source !== 'default') : all
  await run.print({ kind: scope, name, settings }, () =>
    table(
      ['key', 'value', 'source', 'default'],
      settings.map((setting) => [
        setting.key,
        setting.value,
        sourceText(setting),
        setting.source === 'default' ? '' : setting.defaultValue
      ])
    )
  )
}

/** Shows the settings that are set for any group, including groups that no longer exist. */
async function describeGroups(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const groups: { name: string; settings: ConfigValue[] }[] = []
  for (const resource of await admin.listConfigResources('group')) {
    const all = await admin.describeConfigs(resource, { includeSynonyms: true })
    groups.push({ name: resource.name, settings: all.filter(({ source }) => source === 'group') })
  }
  await run.print({ kind: 'group', groups }, () =>
    table(
      ['group', 'key', 'value'],
      groups.flatMap(({ name, settings }) => settings.map(({ key, value }) => [name, key, value]))
    )
  )
}

/** Names the source of a value, and the setting that provides it if that has another name. */
function sourceText({ key, source, synonyms }: ConfigValue): string {
  if (source === 'default') return ''
  const setAs = synonyms?.[0]?.key ?? key
  return `${SOURCE_LABELS[source] ?? source}${setAs === key ? '' : ` (${setAs})`}`
}

/** The labels of configuration sources in text output. */
const SOURCE_LABELS: Readonly<Record<string, string>> = {
  topic: 'topic',
  group: 'group',
  safest: 'safest of all brokers',
  broker: 'this broker',
  cluster: 'all brokers',
  static: 'configuration file'
}

async function alter(
  run: CommandRun,
  scope: SettingScope,
  name: string | undefined,
  options: SettingChanges
): Promise<void> {
  if (scope !== 'broker' && name === undefined)
    throw new UsageError(`missing ${scope} name`, `usage: weir config alter ${scope} NAME …`)
  await alterSettings(run, { scope, name: name ?? '' }, options)
}

function documentOf(node: SettingKind, name: string, key: Key): KeyDocument {
  const required = key.required === true
  return {
    node,
    key: name,
    type: key.type,
    unit: key.type === 'int' && key.unit !== '' ? key.unit : null,
    default: required ? null : formatValue(key.default),
    range: rangeOf(key),
    required,
    dynamic: key.dynamic === true,
    meaning: key.doc
  }
}

function defaultText(key: KeyDocument): string {
  if (key.default === null) return '(required)'
  return key.unit === null ? key.default : `${numberText(key.default)} ${key.unit}`
}

function rangeOf(key: Key): string | null {
  switch (key.type) {
    case 'int':
      return `${numberText(String(key.min))} to ${numberText(String(key.max))}`
    case 'double':
      return `${key.min} to ${key.max}`
    case 'bool':
      return 'true, false'
    case 'enum':
      return key.values.join(', ')
    case 'text':
      return key.expected ?? null
    case 'nodes':
      return 'id@host:port,…'
    case 'fixed':
      return key.default
  }
}

function numberText(digits: string): string {
  return Number(digits) === Number.MAX_SAFE_INTEGER ? '2^53-1' : digits
}
