// Applies a subject's compatibility level to a new schema.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import type { CheckSchemaRequest, CheckSchemaResponse } from '../../../src/lib/rpc/messages.ts'
import { InvalidSchemaError } from '../../../src/lib/schema/errors.ts'
import type { SchemaSource } from '../../../src/lib/schema/types.ts'
import { checkDefect, findCandidate, parseCandidate, type Candidate } from './candidate.ts'
import { storedContract } from './contracts.ts'
import { isVerbatim } from './fingerprint.ts'
import { SLICE_BYTES } from './guids.ts'
import { checkLive, storedSource } from './references.ts'
import { isLive } from './registry-state.ts'
import { Rejection, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { VersionRecord } from './schema-records.ts'
import { effectiveConfig, type EffectiveConfig } from './settings.ts'
import { checkVersion, LATEST } from './validation.ts'

export async function checkSchema(scope: RequestScope, request: CheckSchemaRequest): Promise<CheckSchemaResponse> {
  const { state } = scope
  const { subject, version } = request
  if (version !== 0) checkVersion(version)
  const live = state.versionsOf(subject).filter(isLive)
  const versions = version === LATEST ? live.slice(-1) : live.filter((one) => version === 0 || one.version === version)
  if (version > 0 && versions.length === 0) throw new Rejection('versionNotFound', `${versionText(request)} not found`)
  const candidate = await parseCandidate(scope, request)
  if (findCandidate(state, live, candidate, false) === undefined) {
    await checkDefect(scope, subject, candidate)
    checkLive(state, candidate.references)
  }
  const messages = await findIncompatibilities(scope, candidate, versions, effectiveConfig(state, subject))
  return { error: null, compatible: messages.length === 0, messages }
}

/** Returns the versions that agree with the candidate in a metadata property, or in lacking it. */
async function selectGroup(
  { state, timers }: RequestScope,
  versions: readonly VersionRecord[],
  { contract }: Candidate,
  property: string
): Promise<readonly VersionRecord[]> {
  const wanted = contract.metadata?.properties?.[property]
  const group: VersionRecord[] = []
  let bytes = 0
  for (const one of versions) {
    if (storedContract(state, one.id).metadata?.properties?.[property] === wanted) group.push(one)
    bytes += state.schemas.get(one.id)!.contract?.textBytes ?? 0
    if (bytes < SLICE_BYTES) continue
    bytes = 0
    await yieldToEventLoop(timers)
  }
  return group
}

/** Explains the newest of `versions` that the candidate conflicts with. */
export async function findIncompatibilities(
  scope: RequestScope,
  candidate: Candidate,
  versions: readonly VersionRecord[],
  { compatibility: level, compatibilityGroup, compatibilityPolicy }: EffectiveConfig
): Promise<readonly string[]> {
  const { access, principal, state } = scope
  if (level === 'NONE') return []
  const directions = (['backward', 'forward'] as const).filter(
    (direction) => level.startsWith('FULL') || level.startsWith(direction.toUpperCase())
  )
  const isLenient = compatibilityPolicy === 'LENIENT'
  const peers = compatibilityGroup ? await selectGroup(scope, versions, candidate, compatibilityGroup) : versions
  for (const old of level.endsWith('_TRANSITIVE') ? peers.toReversed() : peers.slice(-1)) {
    // A check has no lock, so that readers cannot delay writers. The version may have been deleted in the meantime.
    if (state.version(old)?.id !== old.id) continue
    if (findCandidate(state, [old], candidate, false) !== undefined) continue
    const subjects = [old.subject]
    const release = scope.lease.mark()
    const previous = storedSource(scope, old.id, (subject) => subjects.push(subject))
    if (isVerbatim(state.schemas.get(old.id)!.body) && !(await canParse(scope, previous))) {
      release()
      return [
        `version ${old.version} was imported verbatim and cannot be compared; delete it, or set the level to NONE`
      ]
    }
    const messages: string[] = []
    for (const direction of directions) {
      const found = await scope
        .parser()
        .check({ schema: candidate.source, previous, direction, isLenient }, scope.requester)
      const verdict = `not ${direction} compatible with version ${old.version}`
      for (const { path, problem, remedy } of found) {
        messages.push(`${path === '' ? '' : `${path}: `}${problem} (${verdict}); ${remedy}`)
      }
    }
    release()
    if (messages.length === 0) continue
    // The messages name the fields of the old version and of its references.
    return subjects.every((subject) => access.isAuthorized(principal, 'readSubject', subject))
      ? messages
      : [`not compatible with version ${old.version}; the details require READ on the subject and on its references`]
  }
  return []
}

/** An earlier release may have imported a schema verbatim that this one accepts. */
async function canParse(scope: RequestScope, source: SchemaSource): Promise<boolean> {
  try {
    await scope.parser().parse(source, scope.requester)
    return true
  } catch (error) {
    if (error instanceof InvalidSchemaError) return false
    throw error
  }
}
