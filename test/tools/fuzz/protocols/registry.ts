// Fuzzes every route of the schema registry's REST API.

import { ROUTES } from '../../../../src/web/registry/server/router.ts'
import { text, type FuzzField } from '../message.ts'
import type { Protocol } from '../protocol.ts'
import { SCHEMA_TEXTS } from '../vocabulary.ts'
import { AUTHORIZATION } from './credentials.ts'
import { JsonSession, PATH_PARAMETER, type JsonRoute } from './json-session.ts'

const shared = (field: FuzzField): FuzzField => ({ ...field, isShared: true })
/** A string field whose samples are in vocabulary.ts. */
const word = (name: string): FuzzField => ({ name, kind: 'string' })
const number = (name: string): FuzzField => ({ name, kind: 'integer', bits: 64, samples: [1, 2, 0, -1] })
const optional = (field: FuzzField): FuzzField => ({ ...field, optional: true })

const HEADERS = [
  text('host', '127.0.0.1', 'localhost:1', '[::1]'),
  text('origin', null, 'null'),
  text('accept', null, 'application/json'),
  text('accept-language', null, 'en'),
  text('content-type', 'application/vnd.schemaregistry.v1+json', 'text/plain'),
  text('expect', null, '100-continue')
]
const FLAGS = 'deleted deletedOnly deletedAsNegative latestOnly permanent normalize verbose force defaultToGlobal'
const QUERY = [
  ...FLAGS.split(' ').map((name) => text(name, null, 'true')),
  text('format', null, 'serialized'),
  text('subjectPrefix', null, 't', ':*:'),
  ...['offset', 'limit'].map(number).map(optional)
]
const PATH = [
  word('subject'),
  text('version', '1', 'latest', '2'),
  text('id', '1', '2'),
  text('guid', '00000000-0000-0000-0000-000000000000')
]

function bodyOf(method: string, path: string, type: keyof typeof SCHEMA_TEXTS): FuzzField[] | undefined {
  if (method !== 'POST' && method !== 'PUT') return undefined
  if (path.startsWith('/mode')) return [word('mode')]
  if (path.startsWith('/config')) {
    return [
      word('compatibility'),
      word('compatibilityPolicy'),
      { name: 'normalize', kind: 'bool' },
      text('alias', null)
    ]
  }
  return [
    text('schemaType', type),
    text('schema', ...SCHEMA_TEXTS[type]),
    { name: 'references', kind: 'struct', repeated: true, fields: [word('name'), word('subject'), number('version')] },
    ...['id', 'version'].map(number).map(optional),
    text('ruleSet', null)
  ]
}

function fieldsOf(path: string, body: JsonRoute['body']): FuzzField[] {
  return [
    AUTHORIZATION,
    shared({ name: 'headers', kind: 'struct', fields: HEADERS.map(shared) }),
    ...[...path.matchAll(PATH_PARAMETER)].map(([, name]) => PATH.find((field) => field.name === name)!),
    { name: 'query', kind: 'struct', fields: QUERY },
    ...(body === undefined ? [] : [{ name: 'body', kind: 'struct', fields: body } as const])
  ]
}

const BY_NAME = new Map<string, JsonRoute>(
  ROUTES.map(({ method, path }) => [
    `${method} ${path}`,
    { method, path, query: QUERY, body: bodyOf(method, path, 'AVRO') }
  ])
)
const REGISTER = 'POST /subjects/:subject/versions'

export const REGISTRY: Protocol = {
  // Each schema type is a version of the message, so that the type matches the text.
  messages: [...BY_NAME].map(([name, { method, path }]) => ({
    name,
    versions: (['PROTOBUF', 'JSON', 'AVRO'] as const).map((type) => fieldsOf(path, bodyOf(method, path, type)))
  })),
  openings: [
    [REGISTER],
    [REGISTER, 'PUT /config/:subject', 'PUT /mode/:subject'],
    [REGISTER, 'DELETE /subjects/:subject']
  ],
  elementsMax: 1_000,
  connect: (endpoint) => new JsonSession(endpoint, BY_NAME)
}
