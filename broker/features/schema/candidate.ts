// Parses the schema in a request, and finds the version of a subject that already has it.

import { byText } from '../../../src/lib/base/compare.ts'
import { throwIf } from '../../../src/lib/base/error-code.ts'
import type { RegisterSchemaRequest } from '../../../src/lib/rpc/messages.ts'
import type { SchemaContract } from '../../../src/lib/schema/contract-types.ts'
import { checkRules, CONFIG_PARTS, isBlank } from '../../../src/lib/schema/contract.ts'
import { InvalidSchemaError } from '../../../src/lib/schema/errors.ts'
import { ParserLimitError } from '../../../src/lib/schema/parser/port.ts'
import {
  SCHEMA_TYPES,
  type SchemaReference,
  type SchemaSource,
  type SchemaType
} from '../../../src/lib/schema/types.ts'
import { contractTest, givenContract, latestContract, mergedContract } from './contracts.ts'
import { fingerprintOf, isVerbatim, VERBATIM, type PinnedReference } from './fingerprint.ts'
import { pinReferences, resolveReferences, storedSource } from './references.ts'
import { isLive, type RegistryState } from './registry-state.ts'
import { Rejection } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { SchemaContent } from './schema-body.ts'
import type { VersionRecord } from './schema-records.ts'
import { effectiveConfig } from './settings.ts'
import { checkSchemaSize, parseChoice } from './validation.ts'

/** A valid schema in the form in which it would be stored. */
export interface Candidate extends SchemaContent {
  readonly type: SchemaType
  readonly references: readonly PinnedReference[]
  readonly defect: string | undefined
  readonly isNormalized: boolean
  readonly source: SchemaSource
  /** What a new version would get, apart from its version property. */
  readonly contract: SchemaContract
  readonly givenContract: SchemaContract
}

interface CandidateOptions {
  /** The id under which the schema is imported. */
  readonly id?: number | undefined
  /** Imports the text as it is if the parser rejects it. */
  readonly verbatim?: boolean | undefined
  /** The request also concerns soft-deleted versions. */
  readonly deleted?: boolean
}

export async function parseCandidate(
  scope: RequestScope,
  { normalize, schema, subject }: Pick<RegisterSchemaRequest, 'normalize' | 'schema' | 'subject'>,
  { deleted = false, id: importId, verbatim = false }: CandidateOptions = {}
): Promise<Candidate> {
  const { access, principal, state } = scope
  const isImport = importId !== undefined
  if (schema === null || schema.text === '') throw new Rejection('invalidSchema', 'the schema is empty')
  const type = schema.type === '' ? 'AVRO' : parseChoice('invalidSchema', 'schema type', SCHEMA_TYPES, schema.type)
  const given = pinReferences(scope, type, schema.references)
  checkSchemaSize(scope, schema.text, given)
  const config = effectiveConfig(state, subject)
  const own = givenContract(scope, schema)
  if (!isImport) checkRules(own.ruleSet ?? {})
  const contracts = {
    givenContract: own,
    contract: isImport ? own : mergedContract(config, own, latestContract(state, subject))
  }
  // An imported id must keep its schema, whatever the configuration has become since the id was assigned.
  const isNormalized = normalize || (!isImport && config.normalize === true)
  const sorted = [...new Map(given.map((one) => [one.name, one])).values()].sort((a, b) => byText(a.name, b.name))
  const references = isNormalized ? sorted : given
  // The parser's messages can quote any schema that it receives.
  const resolved = resolveReferences(scope, references, (name) =>
    throwIf(access.authorize(principal, 'readSubject', name))
  )
  const source = { schemaType: type, schema: schema.text, references: resolved }
  const exact = fingerprintOf(type, schema.text, given)
  const unparsed = {
    ...contracts,
    type,
    text: schema.text,
    references: given,
    fingerprint: exact,
    defect: undefined,
    isNormalized,
    source
  }
  // Producers mostly send the stored text of a version, and need not wait for the parser then.
  const ids = state.idsOf(exact)
  const knownId = isImport
    ? ids.find((id) => id === importId)
    : state.versionsOf(subject).find((one) => ids.includes(one.id) && (deleted || !one.deleted))?.id
  const known = knownId === undefined ? undefined : state.schemas.get(knownId)!.body
  if (known !== undefined && (!isNormalized || isVerbatim(known)))
    return { ...unparsed, equivalence: known.equivalence }
  const summary = await scope
    .parser()
    .parse(source, scope.requester)
    .catch((error: unknown) => {
      if (isImport && verbatim && error instanceof InvalidSchemaError && !(error instanceof ParserLimitError))
        return undefined
      throw error
    })
  if (summary === undefined) return { ...unparsed, equivalence: VERBATIM }
  const { canonical, defect, inlined, normalized } = summary
  const text = isNormalized ? normalized : canonical
  const fingerprint = fingerprintOf(type, text, references)
  // Java's serializers send an Avro schema with the referenced types expanded.
  const equivalence = inlined === undefined ? fingerprintOf(type, normalized, sorted) : fingerprintOf(type, inlined, [])
  return { ...contracts, type, text, references, fingerprint, equivalence, defect, isNormalized, source }
}

/** Rejects a schema that only old registries accepted, unless that would keep an imported subject from evolving. */
export async function checkDefect(scope: RequestScope, subject: string, { defect }: Candidate): Promise<void> {
  const { state } = scope
  if (defect === undefined || effectiveConfig(state, subject).validateNewSchemas === false) return
  const added = new Set(defect.split('\n'))
  const latest = state.versionsOf(subject).findLast(isLive)
  if (latest !== undefined && !isVerbatim(state.schemas.get(latest.id)!.body)) {
    const previous = await scope.parser().parse(storedSource(scope, latest.id), scope.requester)
    for (const old of previous.defect?.split('\n') ?? []) added.delete(old)
  }
  const [first] = added
  if (first === undefined) return
  throw new Rejection('invalidSchema', `${first}; to allow it, set validateNewSchemas to false`)
}

/** Like `findCandidate`, but the version must also have the given contract, or else the merged one. */
export function findWithContract(
  state: RegistryState,
  versions: readonly VersionRecord[],
  candidate: Candidate,
  purpose: 'lookup' | 'register'
): VersionRecord | undefined {
  const subject = versions[0]?.subject
  if (subject === undefined) return undefined
  // A version from before the configuration must not let a producer evade its rules.
  const mustMerge =
    purpose === 'register' && Object.keys(effectiveConfig(state, subject)).some((name) => name in CONFIG_PARTS)
  const contracts = mustMerge ? [candidate.contract] : [candidate.givenContract, candidate.contract]
  // Release 0.4 stored an empty contract as none.
  if (isBlank(candidate.contract) && isBlank(latestContract(state, subject))) contracts.push({})
  for (const contract of contracts) {
    const eligible = versions.filter(contractTest(state, contract))
    const found = findCandidate(state, eligible, candidate, purpose === 'lookup' || isStructural(candidate))
    if (found !== undefined) return found
  }
  return undefined
}

/** Like Confluent's registry, a registration compares Avro schemas by their structure even without normalization. */
export function isStructural({ isNormalized, type }: Candidate): boolean {
  return isNormalized || type === 'AVRO'
}

/** Returns the last of `versions` that has the same schema or, if `allowsEquivalent`, another spelling of it. */
export function findCandidate(
  { schemas }: RegistryState,
  versions: readonly VersionRecord[],
  candidate: Candidate,
  allowsEquivalent: boolean
): VersionRecord | undefined {
  const same = versions.findLast(({ id }) => schemas.get(id)!.body.fingerprint === candidate.fingerprint)
  if (same !== undefined || !allowsEquivalent || isVerbatim(candidate)) return same
  const wanted = referenceSet(candidate.references)
  return versions.findLast(({ id }) => {
    const { body, references } = schemas.get(id)!
    return body.equivalence === candidate.equivalence && (wanted === '' || wanted === referenceSet(references))
  })
}

function referenceSet(references: readonly SchemaReference[]): string {
  return [...new Set(references.map(({ name, subject, version }) => `${name}\t${subject}\t${version}`))]
    .sort()
    .join('\n')
}
