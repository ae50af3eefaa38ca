// Finds the route of a request. It works on the raw path, because a URL parser removes the segments `.` and `..`, even
// if they are percent-encoded, which would turn a change of such a subject into a change of the whole registry.

import { isError } from '../../../lib/base/realms.ts'
import { registryError } from '../../../client/schema/registry-error.ts'
import { quote } from '../../../lib/schema/errors.ts'
import type { Route, RouteRequest } from './route.ts'
import { SCHEMA_ROUTES } from './routes/schemas.ts'
import { SERVER_ROUTES } from './routes/server.ts'
import { SETTING_ROUTES } from './routes/settings.ts'
import { SUBJECT_ROUTES } from './routes/subjects.ts'

export const ROUTES: readonly Route[] = [...SCHEMA_ROUTES, ...SUBJECT_ROUTES, ...SETTING_ROUTES, ...SERVER_ROUTES]

/** Clients append paths to a base URL that may end with a slash, and some add a slash at the end. */
const PATTERNS = ROUTES.map((route) => ({
  route,
  pattern: new RegExp(`^/?${route.path.replaceAll(/:(\w+)/g, '(?<$1>[^/]+)')}/?$`)
}))

export function findRoute(
  method: string,
  target: string
): { readonly route: Route } & Pick<RouteRequest, 'path' | 'query'> {
  const path = target.split('?', 1)[0]!
  const matches = PATTERNS.filter(({ pattern }) => pattern.test(path))
  if (matches.length === 0) throw registryError(404, `the schema registry has no route ${quote(path)}`)
  const match = matches.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method))
  if (match === undefined) {
    const allowed = matches.map(({ route }) => route.method).join(' or ')
    throw registryError(405, `method ${method} is not allowed for ${quote(path)}`, `use ${allowed}`)
  }
  const values = Object.entries(match.pattern.exec(path)!.groups ?? {})
  return {
    route: match.route,
    path: Object.fromEntries(values.map(([name, value]) => [name, decodeSegment(value)])),
    query: new URLSearchParams(target.slice(path.length))
  }
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch (error) {
    if (!isError(error, URIError)) throw error
    throw registryError(400, `the path segment ${quote(segment)} is not percent-encoded UTF-8`)
  }
}
