// Converts metadata and rule sets to and from the JSON text that the gRPC service carries.

import type * as wire from '../../lib/rpc/messages.ts'
import {
  BASIC_CONFIG_FIELDS,
  CONFIG_FIELDS,
  CONFIG_PARTS,
  CONTRACT_CONFIG_FIELDS,
  pickFields,
  SCHEMA_PARTS
} from '../../lib/schema/contract.ts'
import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { withoutNulls } from '../arguments/argument-rules.ts'
import { registryError } from './registry-error.ts'
import type { SchemaDefinition, SchemaRegistry } from './registry-types.ts'

type Parts<Name extends string> = Readonly<Record<Name, (json: unknown, path: string) => object>>

const INVALID_SCHEMA = 42201
const INVALID_CONFIG = 42203
/** No subject contains a control character. */
const NO_SUBJECTS = { prefix: '\n', deleted: false, deletedOnly: false, pageToken: '' }

/** Checks the feature level before it sends a contract, because a broker of release 0.4 would drop it and succeed. */
export function contractWriter(
  listSubjects: (request: wire.ListSubjectsRequest) => Promise<wire.ListSubjectsResponse>
) {
  let isSupported = false
  const hasContracts = async () => (isSupported ||= (await listSubjects(NO_SUBJECTS)).hasContracts === true)

  /** Resolves with false if the fields can be left out, because they have no effect. */
  async function canSend(fields: object, errorCode: number): Promise<boolean> {
    if (Object.keys(fields).length === 0 || (await hasContracts())) return true
    const [name] = Object.entries(fields).find(([, value]) => value !== null && value !== true && value !== '{}') ?? []
    if (name === undefined) return false
    throw registryError(
      errorCode,
      `${name} needs feature level 4`,
      'upgrade every node, then run `weir cluster upgrade finalize`'
    )
  }

  async function toWire(definition: SchemaDefinition): Promise<wire.SchemaDefinition> {
    const { references, schema, type } = definition
    const plain = { type: type ?? 'AVRO', text: schema, references: [...(references ?? [])] }
    const parts = printParts(SCHEMA_PARTS, definition, INVALID_SCHEMA)
    return (await canSend(parts, INVALID_SCHEMA)) ? { ...plain, ...parts } : plain
  }

  async function configToWire(given: Parameters<SchemaRegistry['setConfig']>[0]) {
    const all = { ...given, ...printParts(CONFIG_PARTS, given, INVALID_CONFIG) }
    const isWhole = await canSend(pickFields(all, CONTRACT_CONFIG_FIELDS), INVALID_CONFIG)
    const change: object = pickFields(all, isWhole ? CONFIG_FIELDS : BASIC_CONFIG_FIELDS)
    const clear = Object.entries(change).flatMap(([field, value]) => (value === null ? [field] : []))
    return { config: withoutNulls(change), clear }
  }

  return { configToWire, hasContracts, toWire }
}

function printParts<Name extends string>(
  parts: Parts<Name>,
  from: NoInfer<Partial<Record<Name, unknown>>>,
  errorCode: number
): Partial<Record<Name, string>> {
  const texts: Partial<Record<Name, string>> = {}
  try {
    for (const name in parts) if (from[name]) texts[name] = JSON.stringify(parts[name](from[name], name))
  } catch (error) {
    throw error instanceof InvalidSchemaError ? registryError(errorCode, error.message) : error
  }
  return texts
}

export function parseParts<Name extends string>(
  parts: Parts<Name>,
  from: NoInfer<Partial<Record<Name, string | undefined>>>
): object {
  const values: Record<string, unknown> = {}
  for (const name in parts) if (from[name]) values[name] = JSON.parse(from[name])
  return values
}
