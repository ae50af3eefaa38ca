// Deletes versions and subjects. A soft deletion hides a version, but its id still resolves. A permanent deletion
// removes it, and also the schema's text if no other version has it.

import { groupByKey } from '../../../src/lib/base/maps.ts'
import type {
  DeleteSchemasResponse,
  DeleteSchemaVersionRequest,
  DeleteSubjectRequest
} from '../../../src/lib/rpc/messages.ts'
import { quote } from '../../../src/lib/schema/errors.ts'
import { requireSubject, requireVersion } from './lookups.ts'
import { isLive, type RegistryState } from './registry-state.ts'
import { Rejection, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { RegistryRecord, VersionRecord } from './schema-records.ts'
import { checkWritable, configRemoval, modeRemoval } from './settings.ts'

const ALREADY_DELETED = 'is already soft-deleted; only a permanent deletion removes it'
const NOT_DELETED = 'must be soft-deleted before it is deleted permanently'

export function deleteSubject(
  scope: RequestScope,
  { permanent, subject }: DeleteSubjectRequest
): DeleteSchemasResponse {
  const all = requireSubject(scope.state, subject, true)
  const live = all.filter(isLive)
  const name = `subject ${quote(subject)}`
  if (!permanent && live.length === 0) throw new Rejection('subjectSoftDeleted', `${name} ${ALREADY_DELETED}`)
  return deleteVersions(
    scope,
    permanent ? all : live,
    permanent,
    () => new Rejection('subjectNotSoftDeleted', `${name} ${NOT_DELETED}`)
  )
}

export function deleteVersion(scope: RequestScope, request: DeleteSchemaVersionRequest): DeleteSchemasResponse {
  const found = requireVersion(scope.state, request, true)
  const name = versionText(found)
  if (!request.permanent && found.deleted) throw new Rejection('versionSoftDeleted', `${name} ${ALREADY_DELETED}`)
  return deleteVersions(
    scope,
    [found],
    request.permanent,
    () => new Rejection('versionNotSoftDeleted', `${name} ${NOT_DELETED}`)
  )
}

function deleteVersions(
  scope: RequestScope,
  versions: readonly VersionRecord[],
  isPermanent: boolean,
  notSoftDeleted: () => Rejection
): DeleteSchemasResponse {
  const { access, principal, state } = scope
  checkWritable(scope, versions[0]!.subject)
  const selected = new Set(versions)
  for (const target of versions) {
    // A soft-deleted referrer still resolves by id, and needs its references for that.
    const referrer = state.referrersOf(target).find((one) => !selected.has(one) && (isPermanent || isLive(one)))
    if (referrer !== undefined) {
      const name = access.isAuthorized(principal, 'describeSubject', referrer.subject)
        ? versionText(referrer)
        : 'another schema'
      const remedy = `delete that ${isPermanent ? 'permanently ' : ''}first`
      throw new Rejection('referenced', `${versionText(target)} is referenced by ${name}; ${remedy}`)
    }
    if (isPermanent && isLive(target)) throw notSoftDeleted()
  }
  // A long list takes several batches. Newer versions go first, because they may reference older ones.
  const newestFirst = versions.toReversed()
  const records = isPermanent
    ? removalRecords(state, newestFirst)
    : newestFirst.map((one) => ({ ...one, deleted: true }))
  return scope.write(records, { error: null, versions: versions.map(({ version }) => version) })
}

function removalRecords(state: RegistryState, versions: readonly VersionRecord[]): readonly RegistryRecord[] {
  const { subject } = versions[0]!
  const records: RegistryRecord[] = []
  for (const [id, uses] of groupByKey(versions, (one) => one.id)) {
    for (const { version } of uses) records.push({ kind: 'removeVersion', subject, version })
    const schema = state.schemas.get(id)!
    if (uses.length === state.usesOf(id).size)
      records.push({
        ...schema,
        references: [],
        body: schema.body.withoutText(),
        contract: schema.contract?.withoutText()
      })
  }
  if (versions.length < state.versionsOf(subject).length) return records
  return [...records, ...configRemoval(state, subject), ...modeRemoval(state, subject)]
}
