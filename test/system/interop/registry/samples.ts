// The schemas and values that the registry clients exchange with the SDK.

import { readFileSync } from 'node:fs'

import type { SchemaReference, SchemaType } from '../../../../src/client/schema/index.ts'
import { repoPath } from '../../../support/paths.ts'

export const SCHEMA_FOLDER = 'test/system/interop/clients/registry-schemas'

export interface SchemaFile {
  readonly file: string
  readonly type: SchemaType
  readonly schema: string
  readonly references: readonly SchemaReference[]
}

export interface Sample extends SchemaFile {
  readonly json: string
  /** The value for the clients, if it differs from the SDK's. */
  readonly clientJson?: string
  /** The full name of the Protobuf message. */
  readonly message?: string
}

function read(type: SchemaType, file: string, ...references: readonly SchemaReference[]): SchemaFile {
  return { file, type, references, schema: readFileSync(repoPath(SCHEMA_FOLDER, file), 'utf8') }
}

/** The referenced schemas. Each subject is the file name, which is where Protobuf serializers register imports. */
export const PLACES = [read('AVRO', 'place.avsc'), read('PROTOBUF', 'geo/place.proto'), read('JSON', 'place.json')]

const reference = (subject: string, name = subject): SchemaReference => ({ name, subject, version: 1 })
const avro = read('AVRO', 'order.avsc', reference('place.avsc', 'geo.Place'))
const protobuf = read('PROTOBUF', 'order.proto', reference('geo/place.proto'))
const json = read('JSON', 'order.json', reference('place.json'))

const order = (id: string) => `{"id":${id},"note":"größer 🌊","tags":{"gift":"yes"},"place":{"city":"Zürich"}}`

export const SAMPLES = {
  'avro-reference': { ...avro, json: order('7') },
  'avro-64-bit': { ...avro, json: order('-9223372036854775807') },
  'avro-decimal-and-timestamp': {
    ...read('AVRO', 'payment.avsc'),
    json: '{"total":"-1234567890123456.70","at":"2026-01-31T12:00:00.123Z"}'
  },
  'protobuf-reference-and-64-bit': { ...protobuf, message: 'shop.Order', json: order('"-9223372036854775807"') },
  'protobuf-second-message': { ...protobuf, message: 'shop.Refund', json: '{"reason":"late"}' },
  'protobuf-nested-message': { ...protobuf, message: 'shop.Refund.Approval', json: '{"approver":"support"}' },
  'protobuf-nested-after-map': { ...protobuf, message: 'shop.Order.Line', json: '{"quantity":3}' },
  'protobuf-timestamp': {
    ...read('PROTOBUF', 'payment.proto'),
    message: 'shop.Payment',
    json: '{"at":"2026-01-31T12:00:00.123456789Z"}'
  },
  'protobuf-decimal': {
    ...read('PROTOBUF', 'price.proto'),
    message: 'shop.Price',
    json: '{"total":-19.95}',
    clientJson: '{"total":{"value":"+DU=","precision":4,"scale":2}}'
  },
  'json-reference': { ...json, json: order('7') },
  'json-64-bit': { ...json, json: order('9223372036854775807') }
} satisfies Record<string, Sample>

export type SampleName = keyof typeof SAMPLES
