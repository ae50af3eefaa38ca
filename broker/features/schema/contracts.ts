// Decides which metadata and rules a request stands for: those that it gives, inherits, or gets from the configuration.

import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import type { SchemaDefinition } from '../../../src/lib/rpc/messages.ts'
import type { RuleSet, SchemaContract, SchemaMetadata } from '../../../src/lib/schema/contract-types.ts'
import { findWriteRule, isBlank, readMetadata, readRuleSet, RULE_PHASES } from '../../../src/lib/schema/contract.ts'
import { InvalidSchemaError, quote } from '../../../src/lib/schema/errors.ts'
import { digestOf } from './fingerprint.ts'
import { isLive, type RegistryState } from './registry-state.ts'
import { Rejection, type RejectionReason } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { SchemaContent } from './schema-body.ts'
import type { RegistryConfig, VersionRecord } from './schema-records.ts'

/** Contracts are parsed on the broker's event loop. */
const PART_BYTES_MAX = 128 * 1024
/** If a version has this property, the registry sets it to the version's number. */
const VERSION_PROPERTY = 'confluent:version'

export function hasContracts({ image }: RequestScope): boolean {
  return supports(image(), 'schemaContracts')
}

export function checkContractLevel({ image }: RequestScope, reason: RejectionReason, feature: string): void {
  const fault = checkFeatureLevel(image(), FEATURE_LEVELS.schemaContracts, feature)
  if (fault !== undefined) throw new Rejection(reason, `${fault.message}; ${fault.hint}`)
}

export function parsePart<T>(text: string, name: string, read: (json: unknown, path: string) => T): T {
  checkPartSize(name, text)
  try {
    return read(JSON.parse(text), name)
  } catch (error) {
    throw isError(error, SyntaxError) ? new InvalidSchemaError(`invalid ${name}: expected JSON`) : error
  }
}

export function checkPartSize(name: string, text: string): void {
  const bytes = Buffer.byteLength(text)
  if (bytes <= PART_BYTES_MAX) return
  throw new Rejection('tooLarge', `${name} has ${bytes} bytes, the limit is ${PART_BYTES_MAX}`)
}

function parseContract(metadata: string | undefined, ruleSet: string | undefined): SchemaContract {
  return {
    metadata: metadata ? parsePart(metadata, 'metadata', readMetadata) : undefined,
    ruleSet: ruleSet ? parsePart(ruleSet, 'ruleSet', readRuleSet) : undefined
  }
}

export function printContract({ metadata, ruleSet }: SchemaContract): { metadata?: string; ruleSet?: string } {
  return {
    ...(metadata && { metadata: JSON.stringify(metadata) }),
    ...(ruleSet && { ruleSet: JSON.stringify(ruleSet) })
  }
}

export function givenContract(scope: RequestScope, { metadata, ruleSet }: SchemaDefinition): SchemaContract {
  const contract = parseContract(metadata, ruleSet)
  if (!isBlank(contract)) checkContractLevel(scope, 'invalidSchema', 'a schema with metadata or rules')
  return hasContracts(scope) ? contract : {}
}

export function storedContract({ schemas }: RegistryState, id: number): SchemaContract {
  const text = schemas.get(id)?.contract?.text
  return text ? (JSON.parse(text) as SchemaContract) : {}
}

export function latestContract(state: RegistryState, subject: string): SchemaContract {
  const latest = state.versionsOf(subject).findLast(isLive)
  return latest === undefined ? {} : storedContract(state, latest.id)
}

/** Returns the stored form. Its second fingerprint ignores the version property. */
export function contractContent({ metadata, ruleSet }: SchemaContract): SchemaContent | undefined {
  if (metadata === undefined && ruleSet === undefined) return undefined
  const contract = { metadata, ruleSet }
  return {
    text: JSON.stringify(contract),
    fingerprint: digestOf(contract),
    equivalence: digestOf(withVersion(contract, undefined))
  }
}

/** Without inheritance, a producer that registers its own schema would drop the subject's rules. */
export function mergedContract(config: RegistryConfig, given: SchemaContract, latest: SchemaContract): SchemaContract {
  const inherited = withVersion(latest, undefined)
  const layers = [
    parseContract(config.defaultMetadata, config.defaultRuleSet),
    { metadata: given.metadata ?? inherited.metadata, ruleSet: given.ruleSet ?? inherited.ruleSet },
    parseContract(config.overrideMetadata, config.overrideRuleSet)
  ]
  return layers.reduce((lower, upper) => ({
    metadata: mergeMetadata(lower.metadata, upper.metadata),
    ruleSet: mergeRules(lower.ruleSet, upper.ruleSet)
  }))
}

function mergeMetadata(lower?: SchemaMetadata, upper?: SchemaMetadata): SchemaMetadata | undefined {
  if (lower === undefined || upper === undefined) return lower ?? upper
  const merged = {
    tags: { ...lower.tags, ...upper.tags },
    properties: { ...lower.properties, ...upper.properties },
    sensitive: [...(lower.sensitive ?? []), ...(upper.sensitive ?? [])]
  }
  return readMetadata(merged, 'metadata')
}

function mergeRules(lower?: RuleSet, upper?: RuleSet): RuleSet | undefined {
  if (lower === undefined || upper === undefined) return lower ?? upper
  const phases = RULE_PHASES.map((phase) => {
    const replaced = new Set(upper[phase]?.map(({ name }) => name))
    return [
      phase,
      [...(lower[phase] ?? []).filter(({ name }) => !replaced.has(name)), ...(upper[phase] ?? [])]
    ] as const
  })
  return readRuleSet({ ...lower, ...upper, ...Object.fromEntries(phases) }, 'ruleSet')
}

export function versionProperty(metadata: SchemaMetadata | undefined): string | undefined {
  return metadata?.properties?.[VERSION_PROPERTY]
}

/** Sets or removes the version property. */
export function withVersion({ metadata, ruleSet }: SchemaContract, version: number | undefined): SchemaContract {
  const { [VERSION_PROPERTY]: old, ...others } = metadata?.properties ?? {}
  if (old === undefined && version === undefined) return { metadata, ruleSet }
  const properties = version === undefined ? others : { ...others, [VERSION_PROPERTY]: version }
  const changed = readMetadata({ ...metadata, properties }, 'metadata')
  return { metadata: isBlank({ metadata: changed }) ? undefined : changed, ruleSet }
}

/** Returns a test for the versions that have the contract. Either side may lack the version property. */
export function contractTest({ schemas }: RegistryState, contract: SchemaContract): (one: VersionRecord) => boolean {
  const none = digestOf({})
  const { equivalence = none, fingerprint = none } = contractContent(contract) ?? {}
  const number = versionProperty(contract.metadata)
  return ({ id, version }) => {
    const stored = schemas.get(id)!.contract
    if ((stored?.equivalence ?? none) !== equivalence) return false
    return number === undefined || number === String(version) || stored?.fingerprint === fingerprint
  }
}

/** A client of release 0.4 does not see rules, and would write in clear what they encrypt. */
export function checkSeesRules(
  { withRules }: { readonly withRules?: boolean | undefined },
  contract: () => SchemaContract
): void {
  const rule = withRules === true ? undefined : findWriteRule(contract())
  if (rule === undefined) return
  throw new Rejection(
    'notPermitted',
    `the schema has the rule ${quote(rule.name)}, which this client would ignore; upgrade the SDK, or set with_rules`
  )
}
