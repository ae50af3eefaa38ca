// `weir config`: every configuration key, from the same tables that check files and requests; what holds for a topic or
// a broker, and changes of it.

import type { Command } from 'commander'

import { BROKER_KEYS, CONTROLLER_KEYS, formatValue, TOPIC_KEYS, type Key, type KeyTable } from '../../config/keys.ts'
import { collectPair, collectText, oneOf, UsageError } from '../parse.ts'
import { alterSettings, type SettingChanges } from '../alter-settings.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { NodeKind } from '../config-check.ts'
import { table } from '../output/table.ts'

const TABLES = { broker: BROKER_KEYS, controller: CONTROLLER_KEYS, topic: TOPIC_KEYS } as const
const KINDS = ['broker', 'controller', 'topic'] as const
type Kind = keyof typeof TABLES
const SCOPES = ['topic', 'broker'] as const
type Scope = (typeof SCOPES)[number]

const NODES = ['broker', 'controller'] as const

export function addConfig(program: Command, cli: CommandLine): void {
  const config = program.command('config').description('configuration keys')
  config
    .command('list')
    .description('every key: type, unit, default, range, meaning')
    .option(
      '--node <kind>',
      `${KINDS.join(', ')} (default: all)`,
      option((text) => oneOf(KINDS, text))
    )
    .action(cli.action(list))
  config
    .command('check')
    .argument('<file>', 'JSON or YAML')
    .description('what a node understands of its configuration file, and all that is wrong with it')
    .option(
      '--node <kind>',
      `${NODES.join(' or ')} (default: what the file looks like)`,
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
    .argument('<name>', 'of the topic, or id of the broker')
    .description('what holds now, and where it was set')
    .option('--changed', 'only what differs from the default')
    .action(cli.action(describe))
  config
    .command('alter')
    .argument(
      '<kind>',
      'topic or broker',
      option((text) => oneOf(SCOPES, text))
    )
    .argument('[name]', 'of the topic, or id of the broker (default: all brokers)')
    .description('change settings while all runs; `weir config list` shows which can be')
    .option('--set <k=v>', 'set a key, may be repeated', option(collectPair))
    .option('--unset <key>', 'back to the default, may be repeated', option(collectText))
    .option('--dry-run', 'let the cluster check it, change nothing')
    .action(cli.action(alter))
}

interface KeyDocument {
  readonly node: Kind
  readonly key: string
  readonly type: Key['type']
  readonly unit: string | null
  /** Null: must be given. */
  readonly default: string | null
  readonly range: string | null
  readonly required: boolean
  /** May be changed while it runs. */
  readonly dynamic: boolean
  readonly meaning: string
}

async function list(run: CommandRun, { node }: { readonly node?: Kind }): Promise<void> {
  const keys = KINDS.filter((kind) => node === undefined || node === kind).flatMap((kind) =>
    Object.entries<Key>(TABLES[kind] satisfies KeyTable).map(([name, key]) => documentOf(kind, name, key))
  )
  await run.print({ keys }, () =>
    table(
      [...(node === undefined ? ['of'] : []), 'key', 'type', 'default', 'range', 'meaning'],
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
  scope: Scope,
  name: string,
  { changed }: { readonly changed?: boolean }
): Promise<void> {
  const { admin } = await run.connect()
  const all = await admin.describeConfigs({ scope, name })
  const settings = changed === true ? all.filter(({ source }) => source !== 'default') : all
  await run.print({ kind: scope, name, settings }, () =>
    table(
      ['key', 'value', 'set in', 'default'],
      settings.map(({ defaultValue, key, source, value }) => [
        key,
        value,
        source === 'default' ? '' : (PLACES[source] ?? source),
        source === 'default' ? '' : defaultValue
      ])
    )
  )
}

/** Where a value comes from, for people. */
const PLACES: Readonly<Record<string, string>> = {
  topic: 'the topic',
  broker: 'this broker',
  cluster: 'all brokers',
  static: "the broker's file"
}

async function alter(run: CommandRun, scope: Scope, name: string | undefined, options: SettingChanges): Promise<void> {
  if (scope === 'topic' && name === undefined) throw new UsageError('which topic?', 'weir config alter topic NAME …')
  await alterSettings(run, { scope, name: name ?? '' }, options)
}

function documentOf(node: Kind, name: string, key: Key): KeyDocument {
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
      return key.like ?? null
    case 'nodes':
      return 'id@host:port,…'
    case 'fixed':
      return key.default
  }
}

function numberText(digits: string): string {
  return Number(digits) === Number.MAX_SAFE_INTEGER ? '2^53-1' : digits
}
