// The routes that register, check, read and delete the versions of a subject.

import { registryError, SchemaRegistryError } from '../../../../client/schema/registry-error.ts'
import type { SchemaVersion, VersionSelector } from '../../../../client/schema/registry-types.ts'
import { flagsOf, formatOf, paged, pageOf, prefixOf, subjectOf, versionOf } from '../parameters.ts'
import { schemaOf } from '../request-bodies.ts'
import { schemaBody, versionBody } from '../response-bodies.ts'
import { listing, route, type Route, type RouteRequest } from '../route.ts'
import { checkTagPropagation } from '../tag-propagation.ts'

const SUBJECT = '/subjects/:subject'
const VERSION = `${SUBJECT}/versions/:version`

export const SUBJECT_ROUTES: readonly Route[] = [
  listing('/subjects', async function* (r) {
    yield* await r.registry.listSubjects({ ...prefixOf(r), ...pageOf(r), ...flagsOf(r, 'deleted', 'deletedOnly') })
  }),
  route('POST', SUBJECT, async (r) => {
    const options = { ...flagsOf(r, 'normalize', 'deleted'), ...formatOf(r) }
    return versionBody(await r.registry.lookup(subjectOf(r), schemaOf(r).schema, options))
  }),
  route('DELETE', SUBJECT, (r) => r.registry.deleteSubject(subjectOf(r), flagsOf(r, 'permanent'))),
  route('GET', `${SUBJECT}/metadata`, async (r) => versionBody(await findByMetadata(r))),
  route('GET', `${SUBJECT}/versions`, listVersions),
  route('POST', `${SUBJECT}/versions`, async (r) => {
    const { schema, ...numbers } = schemaOf(r)
    const { format } = formatOf(r)
    await checkTagPropagation(r, schema)
    const added = await r.registry.register(subjectOf(r), schema, {
      ...numbers,
      guid: r.query.get('guid') ?? undefined,
      ...flagsOf(r, 'normalize', 'verbatim')
    })
    const shown = format === undefined ? added : await r.registry.getSchema(added.id, { format })
    return { id: added.id, version: added.version, ...schemaBody(shown) }
  }),
  route('GET', VERSION, async (r) => versionBody(await getVersion(r))),
  route('DELETE', VERSION, (r) => r.registry.deleteVersion(subjectOf(r), versionOf(r), flagsOf(r, 'permanent'))),
  route('GET', `${VERSION}/schema`, async (r) => (await getVersion(r)).schema),
  route('GET', `${VERSION}/referencedby`, async (r) =>
    paged(r, await r.registry.listReferrers(subjectOf(r), versionOf(r)))
  ),
  route('POST', `/compatibility${SUBJECT}/versions`, (r) => check(r, undefined)),
  route('POST', `/compatibility${VERSION}`, (r) => check(r, versionOf(r)))
]

async function listVersions(r: RouteRequest): Promise<readonly number[]> {
  const { deletedAsNegative, ...filter } = flagsOf(r, 'deleted', 'deletedOnly', 'deletedAsNegative')
  const list = (options: Partial<typeof filter>) => r.registry.listVersions(subjectOf(r), options)
  if (!deletedAsNegative) return paged(r, await list(filter))
  const all = await list({ deleted: true })
  const deleted = new Set(
    await list({ deletedOnly: true }).catch((error: unknown) => {
      if (error instanceof SchemaRegistryError && error.errorCode === 40401) return []
      throw error
    })
  )
  return paged(r, all).map((version) => (deleted.has(version) ? -version : version))
}

async function findByMetadata(r: RouteRequest): Promise<SchemaVersion> {
  const keys = r.query.getAll('key')
  const values = r.query.getAll('value')
  if (keys.length !== values.length)
    throw registryError(400, `the query has ${keys.length} keys, but ${values.length} values`)
  const filter = flagsOf(r, 'deleted')
  for (const version of (await r.registry.listVersions(subjectOf(r), filter)).toReversed()) {
    const found = await r.registry.getVersion(subjectOf(r), version, { ...filter, ...formatOf(r) })
    const { metadata } = found
    if (metadata !== undefined && keys.every((key, at) => metadata.properties?.[key] === values[at])) return found
  }
  throw registryError(40403, 'no version of the subject has these metadata properties')
}

function getVersion(r: RouteRequest): Promise<SchemaVersion> {
  return r.registry.getVersion(subjectOf(r), versionOf(r), { ...flagsOf(r, 'deleted'), ...formatOf(r) })
}

/** With `verbose`, an invalid schema is reported as incompatible. */
async function check(r: RouteRequest, version: VersionSelector | undefined): Promise<object> {
  const { normalize, verbose } = flagsOf(r, 'normalize', 'verbose')
  const { schema } = schemaOf(r)
  try {
    const { isCompatible, messages } = await r.registry.checkCompatibility(subjectOf(r), schema, { normalize, version })
    return { is_compatible: isCompatible, ...(verbose && { messages }) }
  } catch (error) {
    if (!(verbose && error instanceof SchemaRegistryError && error.errorCode === 42201)) throw error
    return { is_compatible: false, messages: [error.message] }
  }
}
