// Registers a schema under a subject, or imports it with a given id.
//
// The subject is locked, so its versions do not change while the parser works. Everything else can, and is checked in
// the same tick as the write.

import { throwIf, weirError } from '../../src/base/error-code.ts'
import type { RegisterSchemaRequest, SchemaVersionResponse } from '../../src/rpc/messages.ts'
import { InvalidSchemaError, quote } from '../../src/schema/errors.ts'
import { checkDefect, findCandidate, parseCandidate, type Candidate } from './candidate.ts'
import { findIncompatibilities } from './compatibility.ts'
import { assignId } from './id-assignment.ts'
import { describeVersion, requireSubject, storedDefinition } from './lookups.ts'
import { checkLive, checkPinned } from './references.ts'
import { entryBytes, ID_BYTES, isLive, schemaBytes } from './registry-state.ts'
import { Rejection, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import { SchemaBody } from './schema-body.ts'
import { GLOBAL, type RegistryRecord, type VersionRecord } from './schema-records.ts'
import { checkWritable, effectiveConfig, effectiveMode, isFromMirror } from './settings.ts'
import { checkCapacity, checkMemory, checkSchemaSize, checkVersion, INT32_MAX, LATEST } from './validation.ts'

/** Bounds the work of one request, which may scan or delete all versions of its subject. */
const SUBJECT_VERSIONS_MAX = 10_000

export async function registerSchema(
  scope: RequestScope,
  request: RegisterSchemaRequest
): Promise<SchemaVersionResponse> {
  const { candidate, id, response } = await findRegistered(scope, request)
  if (response !== undefined) return response
  return id === undefined ? addVersion(scope, request, candidate) : importVersion(scope, request, candidate, id)
}

/** Handles the registration of a user who has only READ. Serializers register every schema and import that they use. */
export async function registerAsReader(
  scope: RequestScope,
  request: RegisterSchemaRequest
): Promise<SchemaVersionResponse> {
  try {
    requireSubject(scope.state, request.subject, false)
    const { response } = await findRegistered(scope, request)
    if (response !== undefined) return response
  } catch (error) {
    if (!(error instanceof Rejection || error instanceof InvalidSchemaError)) throw error
  }
  throwIf(scope.access.authorize(scope.principal, 'writeSubject', request.subject))
  throw weirError('COORDINATOR_NOT_AVAILABLE', 'the ACLs changed during the request', 'retry')
}

/** `response` is set if the subject already has the schema. */
async function findRegistered(
  scope: RequestScope,
  request: RegisterSchemaRequest
): Promise<{ candidate: Candidate; id: number | undefined; response: SchemaVersionResponse | undefined }> {
  const { state } = scope
  const { subject, version } = request
  // Confluent's clients send -1 for "no id".
  const id = (request.id ?? -1) < 0 ? undefined : request.id
  if (version !== 0) checkVersion(version)
  const candidate = await parseCandidate(scope, request, { id, verbatim: request.verbatim })
  const live = state.versionsOf(subject).filter(isLive)
  const eligible = (version === LATEST ? live.slice(-1) : live).filter(
    (one) => (id === undefined || one.id === id) && (version <= 0 || one.version === version)
  )
  // Like Confluent's registry, compare Avro schemas by their structure even without normalization.
  const existing = findCandidate(state, eligible, candidate, candidate.isNormalized || candidate.type === 'AVRO')
  const response = existing && { error: null, version: describeVersion(existing, storedDefinition(scope, existing.id)) }
  return { candidate, id, response }
}

async function addVersion(
  scope: RequestScope,
  request: RegisterSchemaRequest,
  candidate: Candidate
): Promise<SchemaVersionResponse> {
  const { state } = scope
  const { subject } = request
  const checkPreconditions = () => {
    checkWritable(scope, subject)
    if (isImporting(scope, subject)) {
      throw new Rejection(
        'notPermitted',
        `subject ${quote(subject)} is in IMPORT mode; give an id, or set the mode to READWRITE`
      )
    }
    checkPinned(state, candidate.references)
    checkLive(state, candidate.references)
  }
  checkPreconditions()
  checkDefect(candidate)
  const versions = state.versionsOf(subject)
  const [globalConfig, config] = [state.configs.get(GLOBAL), effectiveConfig(state, subject)]
  const messages = await findIncompatibilities(scope, candidate, versions.filter(isLive), config)
  if (messages.length > 0) {
    throw new Rejection(
      'incompatible',
      `the schema is incompatible with subject ${quote(subject)} at level ${config.compatibility}: ${messages.join('. ')}`
    )
  }
  if (state.configs.get(GLOBAL) !== globalConfig) {
    throw weirError('COORDINATOR_NOT_AVAILABLE', "the registry's configuration changed during the request", 'retry')
  }
  checkPreconditions()
  const version = nextVersion(scope, subject)
  if (request.version > 0 && request.version !== version) {
    throw new Rejection('invalidSchema', `cannot register ${versionText(request)}: the next version is ${version}`)
  }
  const [knownId] = state.idsOf(candidate.fingerprint)
  const { id, records } =
    knownId === undefined ? assignId(state, scope.image(), scope.clock.wallMs()) : { id: knownId, records: [] }
  // The new version replaces a soft-deleted one of the same schema.
  const replaced = versions.findLast((old) => old.deleted && old.id === id && state.referrersOf(old).length === 0)
  const removal = replaced === undefined ? [] : [{ kind: 'removeVersion', subject, version: replaced.version } as const]
  return writeVersion(scope, { subject, version, id }, candidate, [...records, ...removal])
}

function importVersion(
  scope: RequestScope,
  request: RegisterSchemaRequest,
  candidate: Candidate,
  id: number
): SchemaVersionResponse {
  const { access, principal, state } = scope
  const { subject } = request
  // Ids are shared by all subjects: a high one would use up the rest, and a lost one would change what records mean.
  throwIf(access.authorize(principal, 'alterRegistry'))
  checkWritable(scope, subject)
  if (!isImporting(scope, subject)) {
    throw new Rejection('notPermitted', `cannot choose the id ${id}: subject ${quote(subject)} is not in IMPORT mode`)
  }
  checkPinned(state, candidate.references)
  if ((state.schemas.get(id)?.body ?? candidate).fingerprint !== candidate.fingerprint) {
    throw new Rejection('notPermitted', `id ${id} was given to a different schema, and ids are never reused`)
  }
  const version = request.version > 0 ? request.version : nextVersion(scope, subject)
  const taken = state.version({ subject, version })
  if (taken !== undefined && taken.id !== id) {
    throw new Rejection(
      'notPermitted',
      `${versionText(taken)} already has the id ${taken.id}; delete it permanently first`
    )
  }
  return writeVersion(scope, { subject, version, id }, candidate, [])
}

function isImporting(scope: RequestScope, subject: string): boolean {
  return isFromMirror(scope) || effectiveMode(scope.state, subject) === 'IMPORT'
}

function nextVersion({ state }: RequestScope, subject: string): number {
  const last = state.versionsOf(subject).at(-1)?.version ?? 0
  if (last < INT32_MAX) return last + 1
  throw new Rejection('invalidVersion', `subject ${quote(subject)} has reached the highest version, ${INT32_MAX}`)
}

function writeVersion(
  scope: RequestScope,
  target: Pick<VersionRecord, 'subject' | 'version' | 'id'>,
  candidate: Candidate,
  others: readonly RegistryRecord[]
): SchemaVersionResponse {
  const { clock, state } = scope
  const { id, subject } = target
  const { text, type } = candidate
  const references = candidate.references.map(({ id: _id, ...reference }) => reference)
  const records = [...others]
  let addedBytes = state.schemas.has(id) ? 0 : ID_BYTES
  if (state.version(target) === undefined) {
    addedBytes += entryBytes(subject)
    checkCapacity(scope, 'schema.registry.max.versions', state.versionCount + 1, 'versions')
    if (state.versionsOf(subject).length >= SUBJECT_VERSIONS_MAX) {
      throw new Rejection(
        'notPermitted',
        `subject ${quote(subject)} has reached the limit of ${SUBJECT_VERSIONS_MAX} versions; delete some permanently`
      )
    }
  }
  if (!state.schemas.has(id)) checkCapacity(scope, 'schema.registry.max.versions', state.schemas.size + 1, 'ids', 2)
  if (!state.hasText(id)) {
    // The stored text can be longer than the given one, and clients must be able to send it back.
    checkSchemaSize(scope, text, references)
    addedBytes += schemaBytes(Buffer.byteLength(text), references)
  }
  checkMemory(scope, addedBytes)
  if (!state.hasText(id)) records.push({ kind: 'schema', id, type, references, body: SchemaBody.of(candidate) })
  const record: VersionRecord = { kind: 'version', ...target, deleted: false, registeredMs: Math.floor(clock.wallMs()) }
  return scope.write([...records, record], {
    error: null,
    version: describeVersion(record, { type, text, references })
  })
}
