// Fuzzes the console's routes on a broker's HTTP endpoint.

import { text, type FuzzField } from '../message.ts'
import type { Protocol } from '../protocol.ts'
import { consoleRoutes } from './console-routes.ts'
import { PASSWORD, USER } from './credentials.ts'
import { JsonSession, PATH_PARAMETER, type JsonRoute } from './json-session.ts'

const ROUTES = new Map(consoleRoutes().map((route) => [`${route.method} ${route.path}`, route]))
const CREDENTIALS = JSON.stringify({ user: USER, password: PASSWORD })
const LOGIN = Buffer.from(
  'POST /console/api/session HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-type: application/json\r\n' +
    `content-length: ${CREDENTIALS.length}\r\n\r\n${CREDENTIALS}`
)
const HEADERS: FuzzField = {
  name: 'headers',
  kind: 'struct',
  isShared: true,
  fields: [
    text('host', '127.0.0.1', 'localhost:1', '[::1]'),
    text('origin', null, 'null', 'https://127.0.0.1'),
    text('cookie', null, '__Host-weir-1-443=0'),
    text('content-type', 'application/json', 'text/plain'),
    text('accept-encoding', null, 'br, gzip;q=0'),
    text('expect', null, '100-continue')
  ].map((field) => ({ ...field, isShared: true }))
}

function fieldsOf({ body, path, query }: JsonRoute): FuzzField[] {
  return [
    HEADERS,
    ...[...path.matchAll(PATH_PARAMETER)].map(([, name]) =>
      text(name!, name === 'id' ? '1' : 'topic', '1', 'topic-compacted')
    ),
    { name: 'query', kind: 'struct', fields: query },
    ...(body === undefined ? [] : [{ name: 'body', kind: 'struct', fields: body } as const])
  ]
}

/** Keeps the required fields and the first `count` optional fields of each struct. */
function withOptional(fields: readonly FuzzField[], count: number): FuzzField[] {
  const omitted = new Set(fields.filter(({ optional }) => optional === true).slice(count))
  return fields
    .filter((field) => !omitted.has(field))
    .map((field) => (field.fields === undefined ? field : { ...field, fields: withOptional(field.fields, count) }))
}

export const CONSOLE: Protocol = {
  // Optional fields often exclude each other, so half of the requests have at most one of them.
  messages: [...ROUTES].map(([name, route]) => ({
    name,
    versions: [0, 1, Infinity, Infinity].map((count) => withOptional(fieldsOf(route), count))
  })),
  openings: [],
  elementsMax: 1_000,
  connect: (endpoint) => new JsonSession(endpoint, ROUTES, LOGIN)
}
