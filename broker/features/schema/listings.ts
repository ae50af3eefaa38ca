// Lists the subjects and versions that the caller may see. A page token names the first item of the next page, which
// is also one that the caller may see.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { byNumber } from '../../../src/lib/base/compare.ts'
import { throwIf, weirError } from '../../../src/lib/base/error-code.ts'
import { schemaMirrorOf } from '../../../src/lib/metadata/schema-registry.ts'
import type {
  ListSchemaReferrersRequest,
  ListSchemaReferrersResponse,
  ListSchemaVersionsRequest,
  ListSchemaVersionsResponse,
  ListSubjectsRequest,
  ListSubjectsResponse,
  RegistrySummary,
  SchemaVersion
} from '../../../src/lib/rpc/messages.ts'
import { quote } from '../../../src/lib/schema/errors.ts'
import { hasContracts } from './contracts.ts'
import { describeVersion, requireSubject, requireUses, requireVersion, storedDefinition } from './lookups.ts'
import { isLive, storedBytes } from './registry-state.ts'
import type { RequestScope } from './request-scope.ts'
import { GLOBAL } from './schema-records.ts'

const PAGE_ITEMS = 1_000
/** A page ends once its schemas have this size. */
const PAGE_BYTES = 1024 * 1024
/** The number of subjects that are scanned per event loop iteration. */
const SLICE_SUBJECTS = 1_000

export async function listSubjects(scope: RequestScope, request: ListSubjectsRequest): Promise<ListSubjectsResponse> {
  const { access, principal, state } = scope
  const subjects: string[] = []
  const { revision } = state
  const summary = request.withSummary === true && { summary: await summarize(scope) }
  const page = { error: null, subjects, hasContracts: hasContracts(scope), revision, ...summary }
  for await (const subject of scanSubjects(scope, request.prefix, request.pageToken)) {
    const versions = state.versionsOf(subject)
    if (versions.length === 0 || !isSelected(request, !versions.some(isLive))) continue
    if (!access.isAuthorized(principal, 'describeSubject', subject)) continue
    if (subjects.length === PAGE_ITEMS) return { ...page, nextPageToken: subject }
    subjects.push(subject)
  }
  return { ...page, nextPageToken: '' }
}

/** That something is hidden is no secret, because a lookup by id also tells a denied schema from a missing one. */
async function summarize(scope: RequestScope): Promise<RegistrySummary> {
  const { access, image, principal, state, timers } = scope
  const configuredSubjects: string[] = []
  let hasHidden = false
  for (const [index, subject] of [...state.configs.keys()].entries()) {
    if (index % SLICE_SUBJECTS === SLICE_SUBJECTS - 1) await yieldToEventLoop(timers)
    if (subject === GLOBAL) continue
    if (access.isAuthorized(principal, 'describeSubjectConfigs', subject)) configuredSubjects.push(subject)
    else hasHidden = true
  }
  for await (const subject of access.isEnforced ? scanSubjects(scope, '', '') : []) {
    hasHidden ||= !access.isAuthorized(principal, 'readSubject', subject)
    if (hasHidden) break
  }
  const follower = schemaMirrorOf(image())
  // An empty id means that the registry is not locked, but a source may have no cluster id.
  const followedClusterId = follower === undefined ? '' : follower.sourceClusterId || 'unknown'
  const replacedClusterId = image().schemaPredecessor ?? ''
  const globalConfig = access.isAuthorized(principal, 'describeRegistry') ? state.configs.get(GLOBAL) : undefined
  const globalConfigFields = Object.keys(globalConfig ?? {})
  return { hasHidden, configuredSubjects, followedClusterId, replacedClusterId, globalConfigFields }
}

export async function listVersions(
  scope: RequestScope,
  request: ListSchemaVersionsRequest
): Promise<ListSchemaVersionsResponse> {
  const { access, principal, state } = scope
  const { id, latestOnly, withSchemas } = request
  const action = withSchemas ? 'readSubject' : 'describeSubject'
  if (request.subject !== undefined) throwIf(access.authorize(principal, action, request.subject))
  const start = parsePageToken(request.pageToken)
  const versions: SchemaVersion[] = []
  let bytes = 0
  let skipped = request.pageToken === '' ? (request.offset ?? 0) : 0
  for await (const subject of selectSubjects(scope, request, start.subject)) {
    if (!access.isAuthorized(principal, action, subject)) continue
    const matching = state
      .versionsOf(subject)
      .filter((one) => (id === undefined || one.id === id) && isSelected(request, one.deleted))
    for (const one of latestOnly ? matching.slice(-1) : matching) {
      if (subject === start.subject && one.version < start.version) continue
      if (skipped-- > 0) continue
      if (versions.length === PAGE_ITEMS || bytes >= PAGE_BYTES) {
        return { error: null, versions, nextPageToken: `${one.version} ${subject}` }
      }
      const schema = state.schemas.get(one.id)!
      if (withSchemas) bytes += storedBytes(schema)
      versions.push(
        describeVersion(
          one,
          withSchemas ? storedDefinition(scope, one.id) : { type: schema.type, text: '', references: [] }
        )
      )
    }
  }
  return { error: null, versions, nextPageToken: '' }
}

export function listReferrers(
  { access, principal, state }: RequestScope,
  request: ListSchemaReferrersRequest
): ListSchemaReferrersResponse {
  const referrers = state
    .referrersOf(requireVersion(state, request, true))
    .filter((one) => isLive(one) && access.isAuthorized(principal, 'describeSubject', one.subject))
  return { error: null, ids: [...new Set(referrers.map(({ id }) => id))].sort(byNumber) }
}

function isSelected({ deleted, deletedOnly }: ListSubjectsRequest, isDeleted: boolean): boolean {
  return deletedOnly ? isDeleted : deleted || !isDeleted
}

function selectSubjects(
  scope: RequestScope,
  { deleted, deletedOnly, id, prefix, subject }: ListSchemaVersionsRequest,
  first: string
): AsyncIterable<string> | readonly string[] {
  const versions =
    subject !== undefined
      ? requireSubject(scope.state, subject, deleted || deletedOnly)
      : id === undefined
        ? undefined
        : requireUses(scope.state, id)
  if (versions === undefined) return scanSubjects(scope, prefix, first)
  const names = new Set(Array.from(versions, (one) => one.subject))
  return [...names].filter((name) => name >= first && name.startsWith(prefix)).sort()
}

/** Yields the subjects with a prefix in order, starting at `first`. One may have been deleted in the meantime. */
async function* scanSubjects({ state, timers }: RequestScope, prefix: string, first: string): AsyncGenerator<string> {
  let next = first > prefix ? first : prefix
  for (;;) {
    const slice = state.subjectsFrom(next, SLICE_SUBJECTS + 1).filter((subject) => subject.startsWith(prefix))
    yield* slice.slice(0, SLICE_SUBJECTS)
    if (slice.length <= SLICE_SUBJECTS) return
    next = slice.at(-1)!
    await yieldToEventLoop(timers)
  }
}

function parsePageToken(token: string): { readonly subject: string; readonly version: number } {
  if (token === '') return { subject: '', version: 0 }
  const [, version, subject] = /^(\d{1,10}) (.+)$/s.exec(token) ?? []
  if (subject === undefined) throw weirError('INVALID_REQUEST', `invalid page token ${quote(token)}`)
  return { subject, version: Number(version) }
}
