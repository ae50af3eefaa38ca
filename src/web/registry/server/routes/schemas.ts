// The routes under /schemas, which find schemas by id or list all of them.

import type { BuiltinRegistry } from '../../../../client/schema/builtin-registry.ts'
import type { RegisteredSchema, SubjectVersion } from '../../../../client/schema/registry-types.ts'
import { SCHEMA_TYPES } from '../../../../lib/schema/types.ts'
import { flagsOf, formatOf, idOf, paged, pageOf, prefixOf } from '../parameters.ts'
import { schemaBody, versionBody } from '../response-bodies.ts'
import { listing, route, type Route, type RouteRequest } from '../route.ts'

export const SCHEMA_ROUTES: readonly Route[] = [
  route('GET', '/schemas/ids/:id', async (r) => schemaBody(await getSchema(r))),
  route('GET', '/schemas/ids/:id/schema', async (r) => (await getSchema(r)).schema),
  route('GET', '/schemas/ids/:id/versions', async (r) => paged(r, await listUsages(r))),
  route('GET', '/schemas/ids/:id/subjects', async (r) =>
    paged(r, [...new Set((await listUsages(r)).map(({ subject }) => subject))])
  ),
  route('GET', '/schemas/guids/:guid', async (r) =>
    schemaBody(await r.registry.getSchemaByGuid!(r.path.guid!, formatOf(r)))
  ),
  // Confluent's registry lists one id for each context, and none for an unknown GUID.
  route('GET', '/schemas/guids/:guid/ids', async (r) => {
    const id = await (r.registry as BuiltinRegistry).findIdByGuid(r.path.guid!)
    return id === undefined ? [] : [{ context: '.', id }]
  }),
  route('GET', '/schemas/types', () => SCHEMA_TYPES),
  listing('/schemas', async function* (r) {
    const options = { ...prefixOf(r), ...pageOf(r), ...flagsOf(r, 'deleted', 'latestOnly') }
    for await (const version of r.registry.scanSchemas(options)) yield versionBody(version)
  })
]

function getSchema(r: RouteRequest): Promise<RegisteredSchema> {
  return r.registry.getSchema(idOf(r), formatOf(r))
}

function listUsages(r: RouteRequest): Promise<readonly SubjectVersion[]> {
  return r.registry.listUsages(idOf(r), flagsOf(r, 'deleted'))
}
