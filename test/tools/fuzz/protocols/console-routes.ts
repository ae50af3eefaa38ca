// Describes the console's routes as fuzzable messages. Routes and their fields are discovered from the Hono app.

import { noop } from '../../../../src/lib/base/async.ts'
import type { ConsoleContext, ConsoleEnv } from '../../../../src/web/console/server/context.ts'
import { AREAS } from '../../../../src/web/console/server/routes/all.ts'
import { sessionRoutes } from '../../../../src/web/console/server/routes/session.ts'
import type { Field, Fields } from '../../../../src/web/http/server/fields.ts'
import { text, type FuzzField } from '../message.ts'
import { PASSWORD, USER } from './credentials.ts'
import { ENTRIES, type JsonRoute } from './json-session.ts'

const PAGING: readonly FuzzField[] = [
  text('q', '', 't'),
  text('sort', '', '', '-name'),
  { name: 'offset', kind: 'integer', bits: 64, samples: [0, 1] },
  { name: 'limit', kind: 'integer', bits: 64, samples: [50, 1] }
]
const LOGIN = [text('user', USER), text('password', PASSWORD), text('token', null, null, 'a.b.c')]

export function consoleRoutes(): readonly JsonRoute[] {
  const routes = new Map<string, JsonRoute>()
  // A route with middleware is listed once for each function, and its handler comes last.
  for (const { handler, method, path } of [sessionRoutes, ...AREAS].flatMap((area) => area.routes)) {
    const inputs: { query?: FuzzField[]; body?: FuzzField[] } = {}
    const onInput: ConsoleEnv['Bindings']['onInput'] = (where, fields) => {
      inputs[where] = fuzzFields(fields as Fields)
    }
    // The handler fails soon after it has declared its input, because this context has no request.
    const context = { env: { onInput, settings: {} }, var: { weir: { admin: {} } } } as ConsoleContext
    new Promise((resolve) => resolve(handler(context, () => Promise.resolve()))).catch(noop)
    const own = inputs.query ?? []
    const paging = (method === 'GET' ? PAGING : [])
      .filter(({ name }) => own.every((field) => field.name !== name))
      .map((field) => ({ ...field, optional: true }))
    const body = `${method} ${path}` === 'POST /session' ? LOGIN : inputs.body
    routes.set(`${method} ${path}`, { method, path: `/console/api${path}`, query: [...own, ...paging], body })
  }
  const pages = ['/console/', '/console/topics/:name', '/console/assets/:name']
  return [...routes.values(), ...pages.map((path) => ({ method: 'GET', path, query: [], body: undefined }))]
}

function fuzzFields(fields: Fields): FuzzField[] {
  return Object.entries(fields).map(([name, field]) => fuzzField(name, field))
}

function fuzzField(name: string, { schema = { type: 'string' } }: Field<unknown>): FuzzField {
  const common = { name, optional: schema.isOptional === true }
  switch (schema.type) {
    case 'string':
      return { ...common, kind: 'string', samples: schema.values }
    case 'number': {
      const samples = [1, 0, 2].map((value) => Math.ceil(Math.min(Math.max(value, schema.min), schema.max)))
      return { ...common, kind: 'integer', bits: 64, samples: /(partition|offset)$/i.test(name) ? [0, 1] : samples }
    }
    case 'boolean':
      return { ...common, kind: 'bool' }
    case 'list':
      return { ...fuzzField(name, schema.item), ...common, repeated: true }
    case 'dictionary': {
      const entry: FuzzField[] = [{ name: 'key', kind: 'string' }, fuzzField('value', schema.item)]
      return { ...common, kind: 'struct', fields: [{ name: ENTRIES, kind: 'struct', repeated: true, fields: entry }] }
    }
    case 'object':
      return { ...common, kind: 'struct', fields: fuzzFields(schema.fields) }
  }
}
