// `weir schema register` and `weir schema check`: send a schema file to the registry.

import type { Command } from 'commander'

import { weirError } from '../../lib/base/error-code.ts'
import { printable } from '../../lib/base/printable.ts'
import type { SchemaRegistry, VersionSelector } from '../../client/schema/registry-types.ts'
import { SCHEMA_TYPES, type SchemaReference, type SchemaType } from '../../lib/schema/types.ts'
import { EXIT, option, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { FORBIDDEN, NOT_FOUND, unlessStatus } from '../schema/expected-status.ts'
import { registryHint } from '../schema/registry-hints.ts'
import { openRegistry, type RegistryOptions } from '../schema/registry-options.ts'
import {
  collectReference,
  constantOf,
  parseSubject,
  parseVersion,
  type ReferenceArgument
} from '../schema/schema-arguments.ts'
import { readSchemaFile, type SchemaFile } from '../schema/schema-file.ts'
import type { findWarnings } from '../schema/schema-warnings.ts'

interface FileOptions extends RegistryOptions {
  readonly type?: SchemaType
  readonly reference?: readonly ReferenceArgument[]
  readonly normalize?: boolean
}

interface CheckOptions extends FileOptions {
  readonly against?: VersionSelector
  readonly mustExist?: boolean
}

interface PreparedRequest {
  readonly registry: SchemaRegistry
  readonly definition: SchemaFile & { readonly references: readonly SchemaReference[] }
}

export function addRegisterAndCheck(schema: Command, cli: CommandLine): void {
  addFileCommand(schema, 'register')
    .description('add a schema to a subject as a new version, unless the subject already has it')
    .action(cli.action(register))
  addFileCommand(schema, 'check')
    .description('check whether a schema is compatible with a subject (exit code 4 if it is not)')
    .option(
      '--against <version>',
      'compare with this version only (default: those that the compatibility level covers)',
      option(parseVersion)
    )
    .option('--must-exist', 'fail if the subject has no versions, for example because it is misspelled')
    .action(cli.action(check))
}

function addFileCommand(schema: Command, name: string): Command {
  return schema
    .command(name)
    .argument('<subject>', 'subject name, usually TOPIC-value or TOPIC-key', option(parseSubject))
    .argument('<file>', 'schema file, or - for stdin')
    .option(
      '--type <type>',
      'avro, json or protobuf (default: from the file extension or the content)',
      option(constantOf(SCHEMA_TYPES))
    )
    .option(
      '--reference <name=subject[:version]>',
      'resolve this Avro type name, Protobuf import or $ref with a registered schema (repeatable)',
      option(collectReference)
    )
    .option('--normalize', 'normalize the schema, so that equivalent spellings get the same id')
}

async function prepare(run: CommandRun, file: string, options: FileOptions): Promise<PreparedRequest> {
  const content = await readSchemaFile(file, options.type, run.io.input)
  const registry = await openRegistry(run, options)
  const references: SchemaReference[] = []
  for (const { name, subject, version } of options.reference ?? []) {
    const number = version === 'latest' ? (await registry.getVersion(subject)).version : version
    references.push({ name, subject, version: number })
  }
  return { registry, definition: { ...content, references } }
}

/** Prints the warnings, and returns them as a member of the JSON result. */
async function warn(
  run: CommandRun,
  ...request: Parameters<typeof findWarnings>
): Promise<{ warnings?: readonly string[] }> {
  const warnings = await (await import('../schema/schema-warnings.ts')).findWarnings(...request)
  for (const warning of warnings) run.note(`warning: ${printable(warning)}`)
  return warnings.length === 0 ? {} : { warnings }
}

async function register(run: CommandRun, subject: string, file: string, options: FileOptions): Promise<void> {
  const { definition, registry } = await prepare(run, file, options)
  const { id, version } = await registry.register(subject, definition, { normalize: options.normalize })
  const { references, type } = definition
  await run.print(
    { subject, version, id, type, references, ...(await warn(run, registry, subject, definition, { version })) },
    () => `the ${type} schema is version ${version} of ${subject}, with id ${id}\n`
  )
}

async function check(run: CommandRun, subject: string, file: string, options: CheckOptions): Promise<ExitCode> {
  const { against, mustExist = false, normalize } = options
  const { definition, registry } = await prepare(run, file, options)
  const { isCompatible, messages } = await registry.checkCompatibility(subject, definition, {
    normalize,
    version: against
  })
  // Confluent's registry reports a schema that it cannot parse as incompatible.
  if (!isCompatible && /^invalid schema/i.test(messages[0] ?? '')) throw weirError('INVALID_REQUEST', messages[0]!)
  const subjectExists = (await unlessStatus(registry.getVersion(subject), NOT_FOUND)) !== undefined
  if (mustExist && !subjectExists) {
    throw weirError('RESOURCE_NOT_FOUND', `subject ${subject} has no versions`, 'list subjects with `weir schema list`')
  }
  // The level only explains the verdict, and reading it needs another permission.
  const config = await unlessStatus(registry.getConfig({ subject, defaultToGlobal: true }), FORBIDDEN, NOT_FOUND)
  const compatibility = config?.compatibility ?? null
  if (!subjectExists) run.note(`warning: subject ${subject} has no versions to compare with`)
  else if (compatibility === 'NONE') run.note('warning: the compatibility level NONE accepts every schema')
  await run.print(
    {
      subject,
      compatible: isCompatible,
      compatibility,
      subjectExists,
      messages,
      ...(await warn(run, registry, subject, definition, { against }))
    },
    () =>
      `${file === '-' ? 'the schema' : file} is ${isCompatible ? 'compatible' : 'incompatible'} with ${subject}` +
      `${against === undefined ? '' : ` version ${against}`}${compatibility === null ? '' : ` (${compatibility})`}\n` +
      messages.map((message) => `  ${printable(message)}\n`).join('')
  )
  const hint = registryHint(messages.join('\n'))
  if (hint !== undefined) run.note(hint)
  return isCompatible ? EXIT.success : EXIT.checkFailed
}
