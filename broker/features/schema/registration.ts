// Registers a schema under a subject, or imports it with a given id.
//
// The subject is locked, so its versions do not change while the parser works. Everything else can, and is checked in
// the same tick as the write.

import { throwIf, weirError } from '../../../src/lib/base/error-code.ts'
import type { RegisterSchemaRequest, SchemaVersionResponse } from '../../../src/lib/rpc/messages.ts'
import { isBlank } from '../../../src/lib/schema/contract.ts'
import { InvalidSchemaError, quote } from '../../../src/lib/schema/errors.ts'
import {
  checkDefect,
  findCandidate,
  findWithContract,
  isStructural,
  parseCandidate,
  type Candidate
} from './candidate.ts'
import { findIncompatibilities } from './compatibility.ts'
import {
  checkPartSize,
  checkSeesRules,
  contractContent,
  hasContracts,
  latestContract,
  printContract,
  storedContract,
  versionProperty,
  withVersion
} from './contracts.ts'
import { deriveGuid, guidsOf, idsWithGuid, indexGuids, isGuid } from './guids.ts'
import { assignId, reopenGap } from './id-assignment.ts'
import { describeVersion, requireSubject, storedDefinition } from './lookups.ts'
import { checkLive, checkPinned } from './references.ts'
import { entryBytes, ID_BYTES, isLive, storedBytes } from './registry-state.ts'
import { Rejection, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import { SchemaBody, type SchemaContent } from './schema-body.ts'
import { GLOBAL, type RegistryConfig, type RegistryRecord, type VersionRecord } from './schema-records.ts'
import { checkWritable, effectiveConfig, effectiveMode, isFromMirror } from './settings.ts'
import { checkCapacity, checkMemory, checkSchemaSize, checkVersion, INT32_MAX, LATEST } from './validation.ts'

/** Bounds the work of one request, which may scan or delete all versions of its subject. */
const SUBJECT_VERSIONS_MAX = 10_000
const ID_GUIDS_MAX = 8

export async function registerSchema(
  scope: RequestScope,
  request: RegisterSchemaRequest
): Promise<SchemaVersionResponse> {
  const globalConfig = scope.state.configs.get(GLOBAL)
  const { candidate, id, response } = await findRegistered(scope, request)
  if (response !== undefined) return response
  if (id === undefined) return addVersion(scope, request, candidate, globalConfig)
  if (request.guid !== undefined) await indexGuids(scope)
  return importVersion(scope, request, candidate, id)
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
  const candidate = await parseCandidate(scope, id === undefined ? withText(scope, request) : request, {
    id,
    verbatim: request.verbatim
  })
  const live = state.versionsOf(subject).filter(isLive)
  const eligible = (version === LATEST ? live.slice(-1) : live).filter(
    (one) => (id === undefined || one.id === id) && (version <= 0 || one.version === version)
  )
  const existing =
    id === undefined
      ? findWithContract(state, eligible, candidate, 'register')
      : findCandidate(
          state,
          isComplete(scope, request, candidate, id) ? eligible : [],
          candidate,
          isStructural(candidate)
        )
  checkSeesRules(request, () => (existing === undefined ? candidate.contract : storedContract(state, existing.id)))
  const response = existing && { error: null, version: describeVersion(existing, storedDefinition(scope, existing.id)) }
  return { candidate, id, response }
}

/** A request with a contract but no text changes the contract of the latest schema. */
function withText(scope: RequestScope, request: RegisterSchemaRequest): RegisterSchemaRequest {
  const { schema, subject } = request
  if (schema?.text !== '' || !(schema.metadata || schema.ruleSet)) return request
  throwIf(scope.access.authorize(scope.principal, 'readSubject', subject))
  const latest = scope.state.versionsOf(subject).findLast(isLive)
  if (latest === undefined) return request
  const { references, text, type } = storedDefinition(scope, latest.id)
  return { ...request, schema: { ...schema, references, text, type } }
}

/** True if the id already has the contract and the GUID of an import. */
function isComplete(scope: RequestScope, request: RegisterSchemaRequest, { contract }: Candidate, id: number): boolean {
  const guid = importedGuid(scope, request)
  if (guid !== undefined && guid !== guidsOf(scope.state, id)[0]) return false
  return scope.state.schemas.get(id)?.contract?.fingerprint === contractContent(contract)?.fingerprint
}

function importedGuid(scope: RequestScope, request: RegisterSchemaRequest): string | undefined {
  const guid = hasContracts(scope) ? request.guid?.toLowerCase() : undefined
  if (guid === undefined || isGuid(guid)) return guid
  throw new Rejection('invalidSchema', `invalid GUID ${quote(guid)}: expected a UUID`)
}

/** `globalConfig` is the one with which the candidate was parsed. */
async function addVersion(
  scope: RequestScope,
  request: RegisterSchemaRequest,
  candidate: Candidate,
  globalConfig: RegistryConfig | undefined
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
  await checkDefect(scope, subject, candidate)
  const versions = state.versionsOf(subject)
  const config = effectiveConfig(state, subject)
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
  const ownMetadata = candidate.givenContract.metadata ?? latestContract(state, subject).metadata
  const isNumbered =
    (versionProperty(candidate.contract.metadata) ?? versionProperty(ownMetadata)) !== undefined ||
    (request.version !== 0 && !isBlank(candidate.contract))
  const contract = withVersion(candidate.contract, isNumbered ? version : undefined)
  const digest = contractContent(contract)?.fingerprint
  const knownId = state
    .idsOf(candidate.fingerprint)
    .find((one) => state.schemas.get(one)!.contract?.fingerprint === digest)
  const { id, records } =
    knownId === undefined ? assignId(state, scope.image(), scope.clock.wallMs()) : { id: knownId, records: [] }
  // The new version replaces a soft-deleted one of the same schema.
  const replaced = versions.findLast((old) => old.deleted && old.id === id && state.referrersOf(old).length === 0)
  const removal = replaced === undefined ? [] : [{ kind: 'removeVersion', subject, version: replaced.version } as const]
  return writeVersion(scope, { subject, version, id }, { ...candidate, contract }, [...records, ...removal])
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
  const stored = state.schemas.get(id)
  // An id may gain a contract, because release 0.4 imported schemas without theirs.
  const hasOtherContract =
    stored?.contract !== undefined && stored.contract.fingerprint !== contractContent(candidate.contract)?.fingerprint
  if ((stored?.body ?? candidate).fingerprint !== candidate.fingerprint || hasOtherContract) {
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
  const guid = importedGuid(scope, request)
  for (const other of guid === undefined ? [] : idsWithGuid(state, guid)) {
    if (other !== id && state.schemas.get(other)!.body.equivalence !== candidate.equivalence)
      throw new Rejection('notPermitted', `GUID ${guid} belongs to a different schema, with the id ${other}`)
  }
  // A mirror leaves its own gap when it stops following.
  const gap = isFromMirror(scope) ? [] : reopenGap(state, scope.image(), id)
  return writeVersion(scope, { subject, version, id }, candidate, gap, guid)
}

function isImporting(scope: RequestScope, subject: string): boolean {
  return isFromMirror(scope) || effectiveMode(scope.state, subject) === 'IMPORT'
}

function nextVersion({ state }: RequestScope, subject: string): number {
  const last = state.versionsOf(subject).at(-1)?.version ?? 0
  if (last < INT32_MAX) return last + 1
  throw new Rejection('invalidVersion', `subject ${quote(subject)} has reached the highest version, ${INT32_MAX}`)
}

function sizeOf({ text }: SchemaContent): { readonly textBytes: number } {
  return { textBytes: Buffer.byteLength(text) }
}

function writeVersion(
  scope: RequestScope,
  target: Pick<VersionRecord, 'subject' | 'version' | 'id'>,
  candidate: Candidate,
  others: readonly RegistryRecord[],
  givenGuid?: string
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
  const stored = state.schemas.get(id)
  const contract = contractContent(candidate.contract)
  const parts = printContract(candidate.contract)
  const isSameContract = stored?.contract?.fingerprint === contract?.fingerprint
  const derived = deriveGuid(text, references, candidate.contract)
  const former = stored?.guids ?? guidsOf(state, id)
  const guid = givenGuid ?? (isSameContract ? former[0] : undefined) ?? derived
  if (!state.hasText(id) || !isSameContract || guid !== former[0]) {
    // The stored text can be longer than the given one, and clients must be able to send it back.
    checkSchemaSize(scope, text, references)
    for (const [name, part] of Object.entries(parts)) checkPartSize(name, part)
    // Records may carry any GUID that the id was served with.
    const all = [...new Set([guid, ...former])]
    if (all.length > ID_GUIDS_MAX)
      throw new Rejection('notPermitted', `id ${id} has reached the limit of ${ID_GUIDS_MAX} GUIDs`)
    const guids = all.some((one) => one !== derived) ? all : undefined
    const sizes = { body: sizeOf(candidate), contract: contract && sizeOf(contract), guids, references }
    // A body takes its place in a slab at once, so it is created only after this check.
    checkMemory(scope, addedBytes + storedBytes(sizes) - (stored === undefined ? 0 : storedBytes(stored)))
    const bodies = { body: SchemaBody.of(candidate), contract: contract && SchemaBody.of(contract) }
    records.push({ kind: 'schema', id, type, references, guids, ...bodies })
  } else checkMemory(scope, addedBytes)
  const record: VersionRecord = { kind: 'version', ...target, deleted: false, registeredMs: Math.floor(clock.wallMs()) }
  return scope.write([...records, record], {
    error: null,
    version: describeVersion(record, { type, text, references, guid, ...parts })
  })
}
