// Decodes keys and values to exact JSON for the command line, the console and searches.

import { bufferOf } from '../../lib/base/bytes.ts'
import { isError } from '../../lib/base/realms.ts'
import { systemClock } from '../../lib/os/system.ts'
import { InvalidValueError } from '../../lib/schema/errors.ts'
import { compactJson } from '../../lib/schema/json-text.ts'
import type { ClientPorts } from '../types.ts'
import { printBoundedJson } from './bounded-json.ts'
import type { DecodeResult, RecordDecoder, RecordPart, RecordToDecode } from './decoder-types.ts'
import { FailedLookups, type Failure } from './failed-lookups.ts'
import { readFrame, type Frame } from './framing.ts'
import { IntegerCheck, mayBeInteger, withDoubt } from './integer-check.ts'
import { SchemaRegistryError } from './registry-error.ts'
import type { SchemaRegistry } from './registry-types.ts'
import { SchemaLoader, type LoadedSchema } from './schema-loader.ts'

export const LOOKUP_TIMEOUT_MS = 15_000
const PLAIN = { status: 'plain' } as const

/** Options for `createDecoder`. */
export interface DecoderOptions {
  /** If true, each schema of an external registry is first parsed in a child process with limits. Default: true. */
  readonly isolate?: boolean | undefined
  /** Protobuf: the message type that all keys or all values have, for payloads that fit several. */
  readonly messageName?: { readonly key?: string | undefined; readonly value?: string | undefined } | undefined
  /** If true, the schema's subjects decide whether 8 bytes are a record or a 64-bit integer. Default: false. */
  readonly checkIntegers?: boolean | undefined
  /** Overrides the clock and the timers. */
  readonly ports?: Pick<ClientPorts, 'clock' | 'timers'> | undefined
}

/** Creates a decoder for records of unknown origin. It remembers a failed lookup for up to 30 seconds. */
export function createDecoder(
  registry: SchemaRegistry,
  { checkIntegers = false, isolate = true, messageName, ports }: DecoderOptions = {}
): RecordDecoder {
  const loader = new SchemaLoader(registry, { isolate, ports, timeoutMs: LOOKUP_TIMEOUT_MS })
  const clock = ports?.clock ?? systemClock()
  const failedLookups = new FailedLookups(clock)
  const integerCheck = new IntegerCheck(loader, clock)

  function decodeChecked(record: RecordToDecode, part: RecordPart, frame: Frame, schema: LoadedSchema) {
    const result = decodeFrame(frame, schema, messageName?.[part])
    if (result.status !== 'decoded' || !mayBeInteger(record[part], frame)) return result
    return checkIntegers ? integerCheck.apply(result, schema, record.topic, part) : withDoubt(result)
  }

  function decodePart(record: RecordToDecode, part: RecordPart): DecodeResult | Promise<DecodeResult> {
    const frame = readFrame(record, part)
    if (frame === undefined) return PLAIN
    const cached = loader.cached(frame.schemaKey)
    if (cached !== undefined) return decodeChecked(record, part, frame, cached)
    const failure = failedLookups.find(frame.schemaKey)
    if (failure !== undefined) return lookupFailure(frame, failure)
    return loader.load(frame.schemaKey).then(
      (schema) => decodeChecked(record, part, frame, schema),
      (error: unknown) => {
        if (!(error instanceof SchemaRegistryError)) throw error
        return lookupFailure(frame, failedLookups.add(frame.schemaKey, error))
      }
    )
  }

  return {
    decode(record) {
      const key = decodePart(record, 'key')
      const value = decodePart(record, 'value')
      if ('status' in key && 'status' in value) return { key, value }
      return Promise.all([key, value]).then((parts) => ({ key: parts[0], value: parts[1] }))
    }
  }
}

function lookupFailure(frame: Frame, failure: Failure): DecodeResult {
  // Every small 64-bit integer appears to have the id 0, which exists only if it was imported.
  if (frame.schemaKey === 0 && failure.problem === 'unknown-schema') return PLAIN
  return { status: 'failed', schemaId: idOf(frame), ...failure }
}

function decodeFrame(frame: Frame, { parsed, type }: LoadedSchema, messageName: string | undefined): DecodeResult {
  const schemaId = idOf(frame)
  try {
    const named = parsed.decodeNamed?.(frame.payload, messageName)
    const value = named ? named.value : parsed.decode(frame.payload)
    const json =
      type === 'JSON' ? compactJson(bufferOf(frame.payload).toString()) : printBoundedJson(value, frame.payload.length)
    const decoded = { status: 'decoded', schemaId, type, value, json, ...named } as const
    if (!named?.hasUnknownFields) return decoded
    return { ...decoded, warning: `the fields that schema ${frame.schemaKey} does not declare are omitted` }
  } catch (error) {
    if (!(error instanceof InvalidValueError || isError(error, RangeError))) throw error
    const reason = `cannot decode with schema ${frame.schemaKey}: ${error.message}`
    return { status: 'failed', schemaId, problem: 'invalid-payload', reason }
  }
}

function idOf({ schemaKey }: Frame): number | undefined {
  return typeof schemaKey === 'number' ? schemaKey : undefined
}
