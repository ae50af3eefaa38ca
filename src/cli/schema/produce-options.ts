// The options of `weir produce` that select the schemas of keys and values.

import type { Command } from 'commander'

import type { VersionSelector } from '../../client/schema/registry-types.ts'
import { option } from '../command-run.ts'
import { UsageError } from '../parse.ts'
import { addRegistryOptions, rejectRegistryOptions, type RegistryOptions } from './registry-options.ts'
import { parseSubject, parseVersion } from './schema-arguments.ts'

export interface SchemaOptions extends RegistryOptions {
  readonly schema?: string
  readonly schemaVersion?: VersionSelector
  readonly schemaMessage?: string
  readonly keySchema?: string
  readonly keySchemaVersion?: VersionSelector
  readonly keySchemaMessage?: string
  readonly avroJson?: boolean
}

export function addSchemaOptions(command: Command): void {
  for (const [flag, what] of [
    ['--schema', 'JSON value or CSV row'],
    ['--key-schema', 'key']
  ] as const) {
    command
      .option(`${flag} <subject>`, `encode each ${what} with a schema of this subject`, option(parseSubject))
      .option(`${flag}-version <version>`, `the version of ${flag} (default: latest)`, option(parseVersion))
      .option(`${flag}-message <name>`, `the Protobuf message of ${flag} (default: the first)`)
  }
  command
    .option('--avro-json', "read Avro's standard JSON, in which bytes and decimals have one character per byte")
    .option('--no-avro-json', 'read Avro bytes as base64 and decimals as digits, as by default, but without warnings')
  addRegistryOptions(command)
}

export function hasSchema({ keySchema, schema }: SchemaOptions): boolean {
  return schema !== undefined || keySchema !== undefined
}

export function validateSchemaOptions(options: SchemaOptions & { readonly csv?: boolean }): void {
  if (options.avroJson && !hasSchema(options)) throw new UsageError('--avro-json requires --schema or --key-schema')
  if (options.avroJson && options.csv) throw new UsageError('--avro-json cannot be used with --csv')
  if (!hasSchema(options)) rejectRegistryOptions(options, '--schema or --key-schema')
  for (const [flag, name] of [
    ['--schema', 'schema'],
    ['--key-schema', 'keySchema']
  ] as const) {
    if (options[name] !== undefined) continue
    if (options[`${name}Version`] !== undefined) throw new UsageError(`${flag}-version requires ${flag}`)
    if (options[`${name}Message`] !== undefined) throw new UsageError(`${flag}-message requires ${flag}`)
  }
}
