// Encodes keys and values in the format of Confluent's serializers. It uses the registry only while it is created.

import { weirError } from '../../lib/base/error-code.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import { findWriteRule } from '../../lib/schema/contract.ts'
import { InvalidValueError, quote } from '../../lib/schema/errors.ts'
import type { EncodeOptions } from '../../lib/schema/format.ts'
import { readInputJson } from '../../lib/schema/json-text.ts'
import { writeFrame } from './framing.ts'
import type { RegisteredSchema, SchemaRegistry } from './registry-types.ts'
import { SchemaLoader, type LoadedSchema } from './schema-loader.ts'
import { checkSerializerOptions, schemaText } from './serializer-options.ts'
import type { Serializer, SerializerOptions } from './serializer-types.ts'

/** Registers or looks up a schema, and resolves with a synchronous serializer for it. */
export async function createSerializer<T = unknown>(
  registry: SchemaRegistry,
  given: SerializerOptions
): Promise<Serializer<T>> {
  const options = checkSerializerOptions(given)
  const [{ id, ruleSet, unsupported }, loaded] = await selectSchema(registry, options)
  if (findWriteRule({ ruleSet }) !== undefined || unsupported?.includes('ruleSet') === true) {
    throw weirError(
      'INVALID_REQUEST',
      `schema ${id} has rules, such as field encryption, which this serializer cannot apply`,
      "use Confluent's serializer for this subject"
    )
  }
  return serializerOf(id, loaded, options.messageName, jsonOptionsOf(options))
}

function jsonOptionsOf({
  avroJson,
  onWarning = (message) => emitWarning('WEIR_AMBIGUOUS_VALUE', message)
}: SerializerOptions): EncodeOptions {
  if (avroJson !== undefined) return { avroJson }
  const warned = new Set<string>()
  return {
    onAmbiguous(field, text) {
      if (warned.has(field)) return
      warned.add(field)
      onWarning(
        `${field}: ${quote(text)} is read as digits or base64, but is another value in Avro's standard JSON; ` +
          'choose with --avro-json or --no-avro-json, or with avroJson in the SDK'
      )
    }
  }
}

function serializerOf<T>(
  id: number,
  loaded: LoadedSchema,
  messageName: string | undefined,
  jsonOptions: EncodeOptions
): Serializer<T> {
  const { parsed, type } = loaded
  const encode = (value: unknown, options?: EncodeOptions) =>
    writeFrame(id, parsed.encode(value, { messageName, ...options }))
  const encodeNullable = (value: unknown, options?: EncodeOptions) => {
    if (value === undefined) throw new InvalidValueError('the value is undefined; pass null for a tombstone')
    return value === null ? null : encode(value, options)
  }
  const converting =
    <Input, Output>(run: (input: Input) => Output) =>
    (input: Input) => {
      try {
        return run(input)
      } catch (error) {
        if (!(error instanceof InvalidValueError)) throw error
        throw weirError('INVALID_RECORD', `cannot encode with schema ${id}: ${error.message}`)
      }
    }
  return {
    schemaId: id,
    type,
    serialize: converting(encodeNullable),
    serializeJson: converting((json: string) => encodeNullable(readInputJson(json), jsonOptions)),
    serializeCells: converting((cells: object) => encode(cells, { fromText: true })),
    forMessage: (name) => serializerOf(id, loaded, name, jsonOptions)
  }
}

async function selectSchema(
  registry: SchemaRegistry,
  options: SerializerOptions
): Promise<readonly [RegisteredSchema, LoadedSchema]> {
  const { autoRegister = true, id, isolate, normalize, references, schema, type, version } = options
  const loader = new SchemaLoader(registry, { isolate })
  if (schema === undefined) {
    const found = await (id === undefined
      ? registry.getVersion(subjectOf(options, undefined), version)
      : registry.getSchema(id))
    return [found, await loader.parse(found)]
  }
  const definition = { type, schema: schemaText(schema), references }
  const loaded = await loader.parse(definition)
  const subject = subjectOf(options, recordNameOf(loaded, options.messageName))
  return [await registry[autoRegister ? 'register' : 'lookup'](subject, definition, { normalize }), loaded]
}

function recordNameOf(
  { parsed: { recordName }, type }: LoadedSchema,
  messageName: string | undefined
): string | undefined {
  if (type !== 'PROTOBUF' || messageName === undefined || recordName === undefined) return recordName
  const packagePrefix = recordName.slice(0, recordName.lastIndexOf('.') + 1)
  const name = messageName.replace(/^\./, '')
  return name.startsWith(packagePrefix) ? name : packagePrefix + name
}

function subjectOf(
  { part = 'value', subject, subjectStrategy = 'topic', topic }: SerializerOptions,
  recordName: string | undefined
): string {
  if (subject !== undefined) return subject
  if (subjectStrategy !== 'record' && !topic) {
    throw weirError('INVALID_REQUEST', 'createSerializer: options.topic is missing', 'set topic or subject')
  }
  if (subjectStrategy === 'topic') return `${topic}-${part}`
  if (recordName === undefined) {
    throw weirError(
      'INVALID_REQUEST',
      `createSerializer: the subject strategy '${subjectStrategy}' requires a schema with a name or title`,
      'set such a schema, or set subject'
    )
  }
  return subjectStrategy === 'record' ? recordName : `${topic}-${recordName}`
}
