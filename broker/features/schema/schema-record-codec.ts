// Encodes and decodes the records of `__weir~schemas`. The layout is in docs/internals/storage-formats.md.
//
// Only values have a format version. A key has exactly one spelling, or compaction could bring back what was deleted.

import { assert } from '../../../src/lib/base/assert.ts'
import { bufferOf, ByteReader, ByteWriter } from '../../../src/lib/base/bytes.ts'
import { ok } from '../../../src/lib/base/error-code.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { CONTRACT_CONFIG_FIELDS, pickFields } from '../../../src/lib/schema/contract.ts'
import type { SchemaReference } from '../../../src/lib/schema/types.ts'
import type { RecordCodec } from '../../coordinator/shard.ts'
import { DIGEST_BYTES } from './fingerprint.ts'
import { BODY_HEADER_BYTES, SchemaBody } from './schema-body.ts'
import type { RegistryConfig, RegistryRecord, SchemaRecord } from './schema-records.ts'

const FORMAT = 0
/** Inserts the fields of `FEATURE_LEVELS.schemaContracts` before the others. Only the records that have any use it. */
const CONTRACT_FORMAT = 1
const KEY = { schema: 1, version: 2, removeVersion: 2, config: 3, mode: 4, gaps: 5, receipt: 6 } as const

// A choice is stored as its position in one of these lists, so they may only grow at the end.
const TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const
const MODES = ['READWRITE', 'READONLY', 'IMPORT'] as const
const LEVELS = [
  undefined,
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE'
] as const
const FLAGS = [undefined, false, true] as const
const POLICIES = [undefined, 'STRICT', 'LENIENT'] as const

const UNREADABLE: RegistryRecord = { kind: 'unreadable' }
const NO_REFERENCES: readonly SchemaReference[] = []
const REFERENCE_BYTES_MIN = 8

export const registryCodec: RecordCodec<RegistryRecord> = { encode, decode: (key, value) => ok(decode(key, value)) }

function encode(record: RegistryRecord): { key: Uint8Array; value: Uint8Array | null } {
  assert(record.kind !== 'unreadable', 'an unreadable record is never written')
  const key = new ByteWriter(64)
  const value = new ByteWriter(64)
  key.int8(KEY[record.kind])
  if ('subject' in record) key.string(record.subject)
  if ('version' in record) key.int32(record.version)
  writeHeader(value, record)
  switch (record.kind) {
    case 'schema':
      key.int32(record.id)
      writeSchema(value, record)
      break
    case 'version':
      value.int32(record.id)
      value.int8(Number(record.deleted))
      value.int64(record.registeredMs)
      break
    case 'removeVersion':
      break
    case 'config':
      if (record.config === undefined) break
      value.int8(LEVELS.indexOf(record.config.compatibility))
      value.int8(FLAGS.indexOf(record.config.normalize))
      value.int8(POLICIES.indexOf(record.config.compatibilityPolicy))
      break
    case 'mode':
      if (record.mode !== undefined) value.int8(MODES.indexOf(record.mode))
      break
    case 'gaps':
      value.int32(record.skips)
      value.int32(record.lossEpoch)
      break
    case 'receipt':
      key.int32(record.slot)
      value.bytes(Buffer.from(record.request, 'latin1'))
      value.utf8(record.response)
  }
  // A value without fields is a tombstone.
  return { key: key.finish(), value: value.length === 1 ? null : value.finish() }
}

function writeHeader(to: ByteWriter, record: RegistryRecord): void {
  const fields =
    record.kind === 'config'
      ? pickFields(record.config ?? {}, CONTRACT_CONFIG_FIELDS)
      : { guids: record.kind === 'schema' ? record.guids : undefined }
  const json = JSON.stringify(fields)
  const contract = record.kind === 'schema' ? record.contract : undefined
  const isPlain = json === '{}' && contract === undefined
  to.int8(isPlain ? FORMAT : CONTRACT_FORMAT)
  if (isPlain) return
  for (const bytes of [Buffer.from(json), contract?.bytes ?? Buffer.alloc(0)]) {
    to.int32(bytes.length)
    to.bytes(bytes)
  }
}

function writeSchema(to: ByteWriter, { body, references, type }: SchemaRecord): void {
  to.int8(TYPES.indexOf(type))
  to.int32(references.length)
  for (const { name, subject, version } of references) {
    to.string(name)
    to.string(subject)
    to.int32(version)
  }
  to.bytes(body.bytes)
}

function decode(keyBytes: Uint8Array, valueBytes: Uint8Array | null): RegistryRecord {
  const key = new ByteReader(keyBytes)
  const value = valueBytes === null ? undefined : new ByteReader(valueBytes)
  const record = value === undefined ? readTombstone(key) : readValue(key, value)
  return isConsumed(key) && (value === undefined || isConsumed(value)) ? record : UNREADABLE
}

function readValue(key: ByteReader, value: ByteReader): RegistryRecord {
  const format = value.int8()
  if (format !== CONTRACT_FORMAT) return format === FORMAT ? readRecord(key, value) : UNREADABLE
  let fields: object
  try {
    fields = JSON.parse(value.utf8(value.count(value.int32(), 1))) as object
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return UNREADABLE
  }
  const contract = value.bytes(value.count(value.int32(), 1))
  const record = readRecord(key, value)
  if (record.kind === 'config') return { ...record, config: { ...record.config, ...fields } }
  if (record.kind !== 'schema' || (contract.length > 0 && contract.length < BODY_HEADER_BYTES)) return UNREADABLE
  return { ...fields, ...record, contract: contract.length === 0 ? undefined : new SchemaBody(contract) }
}

function isConsumed({ fault, remaining }: ByteReader): boolean {
  return fault === undefined && remaining === 0
}

function readTombstone(key: ByteReader): RegistryRecord {
  switch (key.int8()) {
    case KEY.version:
      return { kind: 'removeVersion', subject: key.string(), version: key.int32() }
    case KEY.config:
      return { kind: 'config', subject: key.string(), config: undefined }
    case KEY.mode:
      return { kind: 'mode', subject: key.string(), mode: undefined }
    default:
      return UNREADABLE
  }
}

function readRecord(key: ByteReader, value: ByteReader): RegistryRecord {
  switch (key.int8()) {
    case KEY.schema:
      return readSchema(key.int32(), value)
    case KEY.version:
      return {
        kind: 'version',
        subject: key.string(),
        version: key.int32(),
        id: value.int32(),
        deleted: value.int8() !== 0,
        registeredMs: value.int64()
      }
    case KEY.config:
      return { kind: 'config', subject: key.string(), config: readConfig(value) }
    case KEY.mode:
      return { kind: 'mode', subject: key.string(), mode: readChoice(value, MODES) }
    case KEY.gaps:
      return { kind: 'gaps', skips: value.int32(), lossEpoch: value.int32() }
    case KEY.receipt:
      return {
        kind: 'receipt',
        slot: key.int32(),
        request: bufferOf(value.bytes(DIGEST_BYTES)).toString('latin1'),
        response: value.utf8(value.remaining)
      }
    default:
      return UNREADABLE
  }
}

function readSchema(id: number, from: ByteReader): SchemaRecord {
  const type = readChoice(from, TYPES)
  const length = from.count(from.int32(), REFERENCE_BYTES_MIN)
  const references =
    length === 0
      ? NO_REFERENCES
      : Array.from({ length }, () => ({ name: from.string(), subject: from.string(), version: from.int32() }))
  if (from.remaining < BODY_HEADER_BYTES) from.fail('the fingerprints are missing')
  return { kind: 'schema', id, type, references, body: new SchemaBody(from.bytes(from.remaining)) }
}

function readConfig(from: ByteReader): RegistryConfig {
  const compatibility = readChoice(from, LEVELS)
  const normalize = readChoice(from, FLAGS)
  const compatibilityPolicy = readChoice(from, POLICIES)
  return {
    ...(compatibility === undefined ? {} : { compatibility }),
    ...(normalize === undefined ? {} : { normalize }),
    ...(compatibilityPolicy === undefined ? {} : { compatibilityPolicy })
  }
}

function readChoice<T>(from: ByteReader, choices: readonly T[]): T {
  const index = from.uint8()
  if (index >= choices.length) from.fail(`unknown choice ${index}`)
  return choices[index]!
}
