// `weir schema`: lists, prints and deletes the schemas of a registry.

import type { Command } from 'commander'

import { weirError } from '../../lib/base/error-code.ts'
import { count } from '../../client/diagnosis/wording.ts'
import type { SchemaRegistry, SchemaVersion, VersionSelector } from '../../client/schema/registry-types.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { referencesText, schemaText } from '../output/schema-text.ts'
import { table } from '../output/table.ts'
import { integer, UsageError } from '../parse.ts'
import { NOT_FOUND, unlessStatus } from '../schema/expected-status.ts'
import { addRegistryOptions, openRegistry, type RegistryOptions } from '../schema/registry-options.ts'
import { parseSubject, parseVersion } from '../schema/schema-arguments.ts'
import { addSchemaConfig } from './schema-config.ts'
import { addSchemaImport } from './schema-import.ts'
import { addRegisterAndCheck } from './schema-register.ts'

const CONCURRENT_REQUESTS = 8

interface ListOptions extends RegistryOptions {
  readonly prefix?: string
  readonly deleted?: boolean
}

interface GetOptions extends RegistryOptions {
  readonly id?: number
  readonly deleted?: boolean
}

interface DeleteOptions extends RegistryOptions {
  readonly permanent?: boolean
  readonly yes?: boolean
}

export function addSchema(program: Command, cli: CommandLine): void {
  const schema = program.command('schema').description('manage Avro, Protobuf and JSON schemas in the schema registry')
  schema
    .command('list')
    .argument('[subject]', 'list the versions of this subject', option(parseSubject))
    .description('list the subjects, or the versions of one subject')
    .option('--prefix <text>', 'list only the subjects that start with this text')
    .option('--deleted', 'include soft-deleted subjects or versions')
    .action(cli.action(list))
  schema
    .command('get')
    .argument('[subject]', 'subject name', option(parseSubject))
    .argument('[version]', 'version number (default: latest)', option(parseVersion))
    .description('print a schema')
    .option('--id <id>', 'select the schema by its id instead of a subject', option(integer(0, 2 ** 31 - 1)))
    .option('--deleted', 'include soft-deleted versions')
    .action(cli.action(get))
  addRegisterAndCheck(schema, cli)
  schema
    .command('delete')
    .argument('<subject>', 'subject name', option(parseSubject))
    .argument('[version]', 'version number or latest (default: all versions)', option(parseVersion))
    .description('soft-delete a subject or one version; its records stay readable')
    .option('--permanent', 'erase what has been soft-deleted before, which can make its records unreadable')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(remove))
  addSchemaConfig(schema, cli)
  for (const command of schema.commands) addRegistryOptions(command)
  addSchemaImport(schema, cli)
}

async function list(run: CommandRun, subject: string | undefined, options: ListOptions): Promise<void> {
  const { deleted = false, prefix: subjectPrefix } = options
  if (subject !== undefined && subjectPrefix !== undefined)
    throw new UsageError('--prefix cannot be used with a subject')
  const registry = await openRegistry(run, options)
  if (subject !== undefined) return listVersions(run, registry, subject, deleted)
  const names = await registry.listSubjects({ subjectPrefix, deleted })
  const live = new Set(deleted ? await registry.listSubjects({ subjectPrefix }) : names)
  const subjects = names.map((name) => ({ subject: name, deleted: !live.has(name) }))
  await run.print({ subjects }, () =>
    table(
      ['subject', ...(deleted ? ['deleted'] : [])],
      subjects.map((one) => [one.subject, one.deleted])
    )
  )
}

async function listVersions(
  run: CommandRun,
  registry: SchemaRegistry,
  subject: string,
  deleted: boolean
): Promise<void> {
  const numbers = await registry.listVersions(subject, { deleted })
  const live = new Set(deleted ? await unlessStatus(registry.listVersions(subject), NOT_FOUND) : numbers)
  const versions: (Omit<SchemaVersion, 'subject' | 'schema' | 'deleted'> & { readonly deleted: boolean })[] = []
  for (let at = 0; at < numbers.length; at += CONCURRENT_REQUESTS) {
    const found = await Promise.all(
      numbers
        .slice(at, at + CONCURRENT_REQUESTS)
        .map((number) => registry.getVersion(subject, number, { deleted: true }))
    )
    for (const { id, references, type, version } of found)
      versions.push({ version, id, type, references, deleted: !live.has(version) })
  }
  await run.print({ subject, versions }, () =>
    table(
      ['version', 'id', 'type', 'references', ...(deleted ? ['deleted'] : [])],
      versions.map((one) => [one.version, one.id, one.type, referencesText(one.references), one.deleted])
    )
  )
}

async function get(
  run: CommandRun,
  subject: string | undefined,
  selector: VersionSelector | undefined,
  options: GetOptions
): Promise<void> {
  if ((subject === undefined) === (options.id === undefined)) throw new UsageError('expected either a subject or --id')
  const registry = await openRegistry(run, options)
  const { deleted } = options
  const inSubject = subject === undefined ? undefined : await registry.getVersion(subject, selector, { deleted })
  const found = inSubject ?? (await registry.getSchema(options.id!))
  const { guid, id, metadata, references, ruleSet, schema, type } = found
  // The description goes to stderr, so that stdout can be saved as a schema file.
  if (!run.json) {
    run.note(`${inSubject === undefined ? '' : `${inSubject.subject} version ${inSubject.version}, `}id ${id}, ${type}`)
    if (references.length > 0) run.note(`references: ${referencesText(references)}`)
    if (metadata ?? ruleSet) run.note('it has metadata or rules, which the JSON output includes')
  }
  await run.print({ subject, version: inSubject?.version, id, guid, type, references, metadata, ruleSet, schema }, () =>
    schemaText(found)
  )
}

async function remove(
  run: CommandRun,
  subject: string,
  selector: VersionSelector | undefined,
  options: DeleteOptions
): Promise<void> {
  const { permanent = false, yes } = options
  if (permanent && selector === 'latest')
    throw new UsageError('--permanent requires a version number', 'find it with `weir schema list SUBJECT --deleted`')
  const registry = await openRegistry(run, options)
  const existing = await registry.listVersions(subject, { deleted: permanent })
  // Resolve `latest` now, because a newer version may be registered while the prompt is shown.
  const version = selector === 'latest' ? existing.reduce((a, b) => Math.max(a, b), 0) : selector
  if (version !== undefined && !existing.includes(version)) {
    throw weirError(
      'RESOURCE_NOT_FOUND',
      `subject ${subject} has no version ${version}`,
      'list its versions with `weir schema list SUBJECT --deleted`'
    )
  }
  const describe = ({ length }: readonly number[]) =>
    (version === undefined ? `subject ${subject} (${count(length, 'version')})` : `version ${version} of ${subject}`) +
    (registry.url === undefined ? '' : ` at ${registry.url}`)
  const effect = permanent
    ? `this permanently deletes ${describe(existing)}; its records may become unreadable`
    : `this soft-deletes ${describe(existing)}; its records stay readable`
  if (!(await run.confirm(effect, yes))) return
  const versions =
    version === undefined
      ? await registry.deleteSubject(subject, { permanent })
      : [await registry.deleteVersion(subject, version, { permanent })]
  await run.print(
    { subject, versions, permanent },
    () => `${permanent ? 'permanently deleted' : 'soft-deleted'} ${describe(versions)}\n`
  )
}
