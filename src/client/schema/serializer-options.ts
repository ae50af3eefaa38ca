// Validates the options of the serializer and the deserializer.

import { weirError } from '../../lib/base/error-code.ts'
import { SCHEMA_TYPES } from '../../lib/schema/types.ts'
import {
  applyRule,
  BOOLEAN,
  CHECKED_ON_USE,
  FUNCTION,
  oneOf,
  required,
  STRING,
  withoutNulls
} from '../arguments/argument-rules.ts'
import { shape } from '../arguments/argument-shape.ts'
import { REFERENCES } from './registry-arguments.ts'
import type { DeserializerOptions, SerializerOptions } from './serializer-types.ts'

const SERIALIZER = required(
  shape<SerializerOptions>(
    {
      topic: STRING,
      part: oneOf('key', 'value'),
      subjectStrategy: oneOf('topic', 'record', 'topic-record'),
      subject: STRING,
      schema: CHECKED_ON_USE,
      type: oneOf(...SCHEMA_TYPES),
      references: REFERENCES,
      autoRegister: BOOLEAN,
      normalize: BOOLEAN,
      version: CHECKED_ON_USE,
      id: CHECKED_ON_USE,
      messageName: STRING,
      avroJson: BOOLEAN,
      onWarning: FUNCTION,
      isolate: BOOLEAN
    },
    {
      unknownKeys: 'reject',
      aliases: {
        schemaType: 'type',
        schemaId: 'id',
        useSchemaId: 'id',
        useLatestVersion: 'version',
        autoRegisterSchemas: 'autoRegister',
        subjectNameStrategy: 'subjectStrategy',
        isKey: 'part'
      }
    }
  )
)

const DESERIALIZER = shape<DeserializerOptions>(
  { readerSchema: CHECKED_ON_USE, references: REFERENCES, messageName: STRING, isolate: BOOLEAN },
  { unknownKeys: 'reject', aliases: { schema: 'readerSchema' } }
)

/** Returns the options without those that are null, which means omitted. Throws INVALID_REQUEST if one is invalid. */
export function checkSerializerOptions(given: SerializerOptions): SerializerOptions {
  applyRule(SERIALIZER, given, 'createSerializer', 'options')
  const options = withoutNulls(given)
  const selectors = ['schema', 'version', 'id'].filter((name) => name in options)
  if (selectors.length <= 1) return options
  throw weirError(
    'INVALID_REQUEST',
    `createSerializer: ${selectors.join(' and ')} are mutually exclusive`,
    'set only one of them'
  )
}

export function checkDeserializerOptions(given: DeserializerOptions | undefined): DeserializerOptions {
  applyRule(DESERIALIZER, given, 'createDeserializer', 'options')
  return withoutNulls(given ?? {})
}

/** A Buffer is accepted as text, because `readFile` returns one by default. */
export function schemaText(schema: string | object): string {
  return typeof schema === 'string' || Buffer.isBuffer(schema) ? schema.toString() : JSON.stringify(schema)
}
