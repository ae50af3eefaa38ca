// Decodes keys and values for applications. Unlike the decoder, it rejects on failure and never skips a lookup, so a
// retried record or job succeeds as soon as the registry is back.

import { weirError } from '../../lib/base/error-code.ts'
import { InvalidValueError } from '../../lib/schema/errors.ts'
import type { EncodedRecord, RecordPart } from './decoder-types.ts'
import { readFrame } from './framing.ts'
import type { SchemaRegistry } from './registry-types.ts'
import { SchemaLoader, type LoadedSchema } from './schema-loader.ts'
import { checkDeserializerOptions, schemaText } from './serializer-options.ts'
import type { Deserializer, DeserializerOptions } from './serializer-types.ts'

/** Creates a deserializer for Avro, Protobuf and JSON Schema. It fetches each schema on first use, and caches it. */
export function createDeserializer<T = unknown>(
  registry: SchemaRegistry,
  options?: DeserializerOptions
): Deserializer<T> {
  const { isolate, messageName, readerSchema, references } = checkDeserializerOptions(options)
  const loader = new SchemaLoader(registry, { isolate })
  let loadingReader: Promise<LoadedSchema> | undefined

  function loadReader(schema: string | object): Promise<LoadedSchema> {
    loadingReader ??= loader.parse({ schema: schemaText(schema), references }).catch((error: unknown) => {
      loadingReader = undefined
      throw error
    })
    return loadingReader
  }

  async function decode(record: EncodedRecord | undefined, part: RecordPart): Promise<T | null> {
    if (record?.[part] === null) return null
    if (!ArrayBuffer.isView(record?.[part]) || !Array.isArray(record.headers)) {
      throw weirError(
        'INVALID_REQUEST',
        'the argument has the wrong type',
        'pass a record to value and key, and bytes to deserialize'
      )
    }
    const frame = readFrame(record, part)
    if (frame === undefined) {
      throw weirError(
        'INVALID_RECORD',
        `the ${part} does not start with a schema id`,
        "check that its producer uses a schema registry's serializer"
      )
    }
    const { parsed, type } = loader.cached(frame.schemaKey) ?? (await loader.load(frame.schemaKey))
    const reader = readerSchema !== undefined && type === 'AVRO' ? await loadReader(readerSchema) : undefined
    try {
      return parsed.decode(frame.payload, reader?.parsed, messageName) as T
    } catch (error) {
      if (!(error instanceof InvalidValueError)) throw error
      throw weirError('INVALID_RECORD', `cannot decode the ${part} with schema ${frame.schemaKey}: ${error.message}`)
    }
  }

  return {
    value: (record) => decode(record, 'value'),
    key: (record) => decode(record, 'key'),
    deserialize: (value) => decode({ key: null, value, headers: [] }, 'value')
  }
}
