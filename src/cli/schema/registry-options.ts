// Selects the schema registry of a command: the cluster's own, or an external one from the options, the environment or
// the client file, in that order of precedence.

import type { Command } from 'commander'

import {
  CREDENTIALS_BYTES_MAX,
  CREDENTIALS_FORM,
  parseCredentials,
  type RegistryCredentials
} from '../../client/schema/credentials-file.ts'
import type { RecordDecoder } from '../../client/schema/decoder-types.ts'
import type { SchemaRegistry } from '../../client/schema/registry-types.ts'
import type { CommandRun } from '../command-run.ts'
import { UsageError } from '../parse.ts'
import { readTextFile } from './text-file.ts'

const BUILT_IN = 'builtin'

export interface RegistryOptions {
  readonly registry?: string
  readonly registryCredentials?: string
  readonly registryCa?: string
}

export interface DecodeOptions extends RegistryOptions {
  readonly decode?: boolean
  readonly schemaMessage?: string
  readonly keySchemaMessage?: string
}

interface ExternalAccess {
  readonly url: string
  readonly credentialsFile: string | undefined
  readonly caFile: string | undefined
}

export function addRegistryOptions(command: Command): Command {
  return command
    .option('--registry <url>', `an external schema registry, or ${BUILT_IN} (env: WEIR_SCHEMA_REGISTRY)`)
    .option(
      '--registry-credentials <file>',
      'a file with USER:PASSWORD or "Bearer TOKEN" for that registry (env: WEIR_SCHEMA_REGISTRY_CREDENTIALS)'
    )
    .option('--registry-ca <file>', 'CA certificate of that registry (env: WEIR_SCHEMA_REGISTRY_CA)')
}

/** Throws UsageError if a registry option is set, although it has no effect without `required`. */
export function rejectRegistryOptions(options: RegistryOptions, required: string): void {
  const [name] = Object.entries({
    '--registry': options.registry,
    '--registry-credentials': options.registryCredentials,
    '--registry-ca': options.registryCa
  }).flatMap(([flag, value]) => (value === undefined ? [] : [flag]))
  if (name !== undefined) throw new UsageError(`${name} requires ${required}`)
}

/** Connects to the cluster only if its own registry is selected. */
export async function openRegistry(run: CommandRun, options: RegistryOptions): Promise<SchemaRegistry> {
  const { registry, ...others } = options
  const url = registry ?? readVariable('WEIR_SCHEMA_REGISTRY') ?? run.access.schemaRegistry?.url ?? BUILT_IN
  if (url === BUILT_IN) {
    rejectRegistryOptions(others, 'an external registry (--registry URL)')
    return (await run.connect()).schemas
  }
  return openExternalRegistry(run, {
    url,
    credentialsFile: options.registryCredentials ?? readVariable('WEIR_SCHEMA_REGISTRY_CREDENTIALS'),
    caFile: options.registryCa ?? readVariable('WEIR_SCHEMA_REGISTRY_CA')
  })
}

/** The credentials in the client file are sent only to the URL in that file. */
export async function openExternalRegistry(run: CommandRun, access: ExternalAccess): Promise<SchemaRegistry> {
  const { caFile, credentialsFile, url } = access
  const { schemaRegistry } = run.access
  const saved = schemaRegistry?.url.replace(/\/$/, '') === url.replace(/\/$/, '') ? schemaRegistry : undefined
  const { externalRegistry } = await import('../../client/schema/external-registry.ts')
  return externalRegistry({
    ...(credentialsFile === undefined ? saved : await readCredentials(credentialsFile)),
    url,
    tls: caFile === undefined ? saved?.tls : { ...saved?.tls, ca: caFile },
    timeoutMs: run.timeoutMs
  })
}

export function addDecodeOptions(command: Command): Command {
  return addRegistryOptions(command)
    .option('--schema-message <name>', 'the Protobuf message of all values, for those that fit several')
    .option('--key-schema-message <name>', 'the Protobuf message of all keys, for those that fit several')
}

/** Resolves with undefined unless --decode is set. */
export async function openDecoder(run: CommandRun, options: DecodeOptions): Promise<RecordDecoder | undefined> {
  const { keySchemaMessage: key, schemaMessage: value } = options
  if (options.decode !== true) {
    if ((key ?? value) !== undefined) throw new UsageError('--schema-message and --key-schema-message require --decode')
    rejectRegistryOptions(options, '--decode')
    return undefined
  }
  const { createDecoder } = await import('../../client/schema/record-decoder.ts')
  return createDecoder(await openRegistry(run, options), { checkIntegers: true, messageName: { key, value } })
}

function readVariable(name: string): string | undefined {
  return process.env[name] === '' ? undefined : process.env[name]
}

async function readCredentials(file: string): Promise<RegistryCredentials> {
  const credentials = parseCredentials(await readTextFile(file, CREDENTIALS_BYTES_MAX))
  if (credentials !== undefined) return credentials
  throw new UsageError(`invalid credentials file ${file}`, `expected ${CREDENTIALS_FORM}`)
}
