// `weir schema config`: shows and changes the compatibility level and the mode of a subject or of the whole registry.

import { Option, type Command } from 'commander'

import type { RegistryConfig, SchemaRegistry } from '../../client/schema/registry-types.ts'
import { COMPATIBILITY_LEVELS, REGISTRY_MODES, type RegistryMode } from '../../lib/schema/types.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { table } from '../output/table.ts'
import { oneOf, UsageError } from '../parse.ts'
import { NOT_FOUND, unlessStatus } from '../schema/expected-status.ts'
import { openRegistry, type RegistryOptions } from '../schema/registry-options.ts'
import { constantOf, parseSubject } from '../schema/schema-arguments.ts'

const SETTINGS = ['compatibility', 'compatibilityPolicy', 'normalize', 'validateNewSchemas', 'mode'] as const

interface Settings extends RegistryConfig {
  readonly mode?: RegistryMode | undefined
}

interface ConfigOptions extends RegistryOptions, Settings {
  readonly force?: boolean
  readonly reset?: boolean
}

export function addSchemaConfig(schema: Command, cli: CommandLine): void {
  schema
    .command('config')
    .argument('[subject]', 'subject name (default: the whole registry)', option(parseSubject))
    .description('show or change the compatibility level and the mode')
    .option(
      '--compatibility <level>',
      `one of ${COMPATIBILITY_LEVELS.join(', ')}`,
      option(constantOf(COMPATIBILITY_LEVELS))
    )
    .option(
      '--compatibility-policy <policy>',
      'STRICT, or LENIENT to let JSON schemas add and remove optional properties in any object',
      option(constantOf(['STRICT', 'LENIENT']))
    )
    .option(
      '--normalize <boolean>',
      'true to normalize every schema',
      option((text) => oneOf(['true', 'false'], text) === 'true')
    )
    .option(
      '--validate-new-schemas <boolean>',
      'false to accept defects such as invalid Avro names and defaults',
      option((text) => oneOf(['true', 'false'], text) === 'true')
    )
    .option('--mode <mode>', `one of ${REGISTRY_MODES.join(', ')}`, option(constantOf(REGISTRY_MODES)))
    .option('--force', 'allow the mode IMPORT although there are schemas')
    .addOption(new Option('--reset', "remove the subject's own settings").conflicts([...SETTINGS]))
    .action(cli.action(configure))
}

async function configure(run: CommandRun, subject: string | undefined, options: ConfigOptions): Promise<void> {
  if (options.force === true && options.mode !== 'IMPORT') throw new UsageError('--force requires --mode IMPORT')
  if (options.reset === true && subject === undefined) throw new UsageError('--reset requires a subject')
  const registry = await openRegistry(run, options)
  await change(registry, subject, options)
  const scope = { subject, defaultToGlobal: true }
  const {
    compatibility,
    compatibilityPolicy = 'STRICT',
    normalize = false,
    validateNewSchemas = true,
    ...others
  } = await registry.getConfig(scope)
  const settings = {
    compatibility,
    compatibilityPolicy,
    normalize,
    validateNewSchemas,
    mode: await registry.getMode(scope)
  }
  const own = subject === undefined ? {} : await readOwnSettings(registry, subject)
  const overrides = SETTINGS.filter((name) => own[name] !== undefined)
  await run.print({ subject: subject ?? null, ...settings, ...others, overrides }, () =>
    table(
      ['setting', 'value', 'source'],
      SETTINGS.map((name) => [name, settings[name], overrides.includes(name) ? 'subject' : 'registry'])
    )
  )
}

/** The mode READONLY also forbids configuration changes, so it is removed first and set last. */
async function change(registry: SchemaRegistry, subject: string | undefined, options: ConfigOptions): Promise<void> {
  const { compatibility, compatibilityPolicy, force, mode, normalize, reset, validateNewSchemas } = options
  if (reset === true) {
    await unlessStatus(registry.deleteMode({ subject }), NOT_FOUND)
    await unlessStatus(registry.deleteConfig({ subject }), NOT_FOUND)
  }
  if (mode !== undefined && mode !== 'READONLY') await registry.setMode(mode, { subject, force })
  if ((compatibility ?? compatibilityPolicy ?? normalize ?? validateNewSchemas) !== undefined)
    await registry.setConfig({ compatibility, compatibilityPolicy, normalize, validateNewSchemas }, { subject })
  if (mode === 'READONLY') await registry.setMode(mode, { subject })
}

async function readOwnSettings(registry: SchemaRegistry, subject: string): Promise<Settings> {
  return {
    ...(await unlessStatus(registry.getConfig({ subject }), NOT_FOUND)),
    mode: await unlessStatus(registry.getMode({ subject }), NOT_FOUND)
  }
}
