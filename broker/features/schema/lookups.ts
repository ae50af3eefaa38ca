// Finds one schema: by id, by subject and version, or by its text.

import { throwIf, WeirError } from '../../../src/lib/base/error-code.ts'
import type {
  GetSchemaRequest,
  GetSchemaResponse,
  GetSchemaVersionRequest,
  LookupSchemaRequest,
  SchemaDefinition,
  SchemaVersion,
  SchemaVersionResponse
} from '../../../src/lib/rpc/messages.ts'
import type { SchemaContract } from '../../../src/lib/schema/contract-types.ts'
import { quote } from '../../../src/lib/schema/errors.ts'
import { findWithContract, parseCandidate } from './candidate.ts'
import { checkSeesRules, printContract, storedContract } from './contracts.ts'
import { isVerbatim } from './fingerprint.ts'
import { guidsOf, idsWithGuid, indexGuids } from './guids.ts'
import { storedSource } from './references.ts'
import { isLive, type RegistryState } from './registry-state.ts'
import { Rejection, subjectNotFound, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { VersionRecord } from './schema-records.ts'
import { checkVersion, LATEST } from './validation.ts'

export async function getSchema(scope: RequestScope, request: GetSchemaRequest): Promise<GetSchemaResponse> {
  const { guid } = request
  if (guid !== undefined) await indexGuids(scope)
  const id = guid === undefined ? request.id : requireGuid(scope, guid)
  authorizeId(scope, id)
  return { error: null, schema: await formatDefinition(scope, id, request), ...(guid !== undefined && { id }) }
}

function requireGuid(scope: RequestScope, guid: string): number {
  const { schemas } = scope.state
  const ids = idsWithGuid(scope.state, guid.toLowerCase())
  if (ids.length === 0) throw new Rejection('schemaNotFound', `schema ${quote(guid)} not found`)
  // An import can give one schema several ids.
  const { equivalence } = schemas.get(ids[0]!)!.body
  return ids.find((id) => schemas.get(id)!.body.equivalence === equivalence && canRead(scope, id)) ?? ids[0]!
}

export async function getVersion(
  scope: RequestScope,
  request: GetSchemaVersionRequest
): Promise<SchemaVersionResponse> {
  const found = requireVersion(scope.state, request, request.deleted)
  // Consumers resolve references with `deleted`.
  if (!request.deleted) checkSeesRules(request, () => storedContract(scope.state, found.id))
  return { error: null, version: describeVersion(found, await formatDefinition(scope, found.id, request)) }
}

export async function lookupSchema(scope: RequestScope, request: LookupSchemaRequest): Promise<SchemaVersionResponse> {
  const { state } = scope
  const { deleted, subject } = request
  requireSubject(state, subject, deleted)
  const candidate = await parseCandidate(scope, request, { deleted })
  const versions = state.versionsOf(subject)
  const found = findWithContract(state, deleted ? versions : versions.filter(isLive), candidate, 'lookup')
  if (found === undefined) throw new Rejection('schemaNotFound', `schema not found in subject ${quote(subject)}`)
  checkSeesRules(request, () => storedContract(state, found.id))
  return { error: null, version: describeVersion(found, await formatDefinition(scope, found.id, request)) }
}

/** Returns all versions of a subject. Unless `mayBeDeleted`, one of them must be live. */
export function requireSubject(state: RegistryState, subject: string, mayBeDeleted: boolean): readonly VersionRecord[] {
  const versions = state.versionsOf(subject)
  if (!versions.some((one) => mayBeDeleted || isLive(one))) throw subjectNotFound(subject)
  return versions
}

/** "Latest" never selects a soft-deleted version. */
export function requireVersion(
  state: RegistryState,
  key: Pick<VersionRecord, 'subject' | 'version'>,
  mayBeDeleted: boolean
): VersionRecord {
  checkVersion(key.version)
  const versions = requireSubject(state, key.subject, mayBeDeleted)
  const found = key.version === LATEST ? versions.findLast(isLive) : state.version(key)
  if (found !== undefined && (mayBeDeleted || isLive(found))) return found
  throw new Rejection('versionNotFound', `${versionText(key)} not found`)
}

export function requireUses(state: RegistryState, id: number): ReadonlySet<VersionRecord> {
  const uses = state.usesOf(id)
  if (uses.size > 0) return uses
  const reason = state.schemas.has(id) ? ': it was permanently deleted' : ''
  throw new Rejection('schemaNotFound', `schema ${id} not found${reason}`)
}

function canRead({ access, principal, state }: RequestScope, id: number): boolean {
  for (const { subject } of state.usesOf(id)) if (access.isAuthorized(principal, 'readSubject', subject)) return true
  return false
}

/** Requires READ on any subject that has the id. Only the audit log names a subject. */
function authorizeId(scope: RequestScope, id: number): void {
  const { access, principal, state } = scope
  if (canRead(scope, id)) return
  const [first] = requireUses(state, id)
  throw new WeirError({
    ...access.authorize(principal, 'readSubject', first!.subject)!,
    message: `user ${quote(principal.name)} is not authorized to READ any subject that has schema ${id}`
  })
}

export function storedDefinition(scope: RequestScope, id: number): SchemaDefinition {
  return { ...withoutText(scope, id), text: scope.lease.textOf(scope.state.schemas.get(id)!.body) }
}

function withoutText({ lease, state }: RequestScope, id: number): Omit<SchemaDefinition, 'text'> {
  const { contract, references, type } = state.schemas.get(id)!
  const parts = contract && printContract(JSON.parse(lease.textOf(contract)) as SchemaContract)
  return { type, references, guid: guidsOf(state, id)[0]!, ...parts }
}

async function formatDefinition(
  scope: RequestScope,
  id: number,
  { resolved = false, serialized }: Pick<GetSchemaRequest, 'resolved' | 'serialized'>
): Promise<SchemaDefinition> {
  const { access, principal, requester, state } = scope
  const { body, references, type } = state.schemas.get(id)!
  const isResolved = resolved && type === 'AVRO' && references.length > 0
  if (!isResolved && !(serialized && type === 'PROTOBUF')) return storedDefinition(scope, id)
  const source = storedSource(scope, id, (subject) => {
    // A resolved schema contains its references, and the parser's error for a verbatim one can quote them.
    if (isResolved || isVerbatim(body)) throwIf(access.authorize(principal, 'readSubject', subject))
  })
  return { ...withoutText(scope, id), text: await scope.parser().serialize(source, requester) }
}

export function describeVersion(
  { deleted, id, registeredMs, subject, version }: VersionRecord,
  schema: SchemaDefinition
): SchemaVersion {
  return { subject, version, id, schema, deleted, registeredMs }
}
