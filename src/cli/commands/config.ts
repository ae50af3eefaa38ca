// `weir config`: lists settings, validates configuration files, and shows or changes the configuration of a topic or
// broker. The list of settings comes from the same tables that validate files and requests.

import type { Command } from 'commander'

import { BROKER_KEYS, CONTROLLER_KEYS, formatValue, TOPIC_KEYS, type Key, type KeyTable } from '../../config/keys.ts'
import { collectPair, collectText, oneOf, UsageError } from '../parse.ts'
import { alterSettings, type SettingChanges } from '../alter-settings.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { NodeKind } from '../config-check.ts'
import { table } from '../output/table.ts'

const TABLES = { broker: BROKER_KEYS, controller: CONTROLLER_KEYS, topic: TOPIC_KEYS } as const
const KINDS = ['broker', 'controller', 'topic'] as const
type SettingKind = keyof typeof TABLES
const SCOPES = ['topic', 'broker'] as const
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
      'topic or broker',
      option((text) => oneOf(SCOPES, text))
    )
    .argument('<name>', 'topic name or broker id')
    .description('show the effective configuration and the source of each value')
    .option('--changed', 'show only settings that override the default')
    .action(cli.action(describe))
  config
    .command('alter')
    .argument(
      '<kind>',
      'topic or broker',
      option((text) => oneOf(SCOPES, text))
    )
    .argument('[name]', 'topic name or broker id (default: all brokers)')
    .description('change dynamic configuration')
    .option('--set <k=v>', 'set a configuration value (repeatable)', option(collectPair))
    .option('--unset <key>', 'reset a setting to its default (repeatable)', option(collectText))
    .option('--dry-run', 'validate the change without applying it')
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
  name: string,
  { changed }: { readonly changed?: boolean }
): Promise<void> {
  const { admin } = await run.connect()
  const all = await admin.describeConfigs({ scope, name })
  const settings = changed === true ? all.filter(({ source }) => source !== 'default') : all
  await run.print({ kind: scope, name, settings }, () =>
    table(
      ['key', 'value', 'source', 'default'],
      settings.map(({ defaultValue, key, source, value }) => [
        key,
        value,
        source === 'default' ? '' : (SOURCE_LABELS[source] ?? source),
        source === 'default' ? '' : defaultValue
      ])
    )
  )
}

/** The labels of configuration sources in text output. */
const SOURCE_LABELS: Readonly<Record<string, string>> = {
  topic: 'topic',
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
  if (scope === 'topic' && name === undefined)
    throw new UsageError('missing topic name', 'usage: weir config alter topic NAME …')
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
