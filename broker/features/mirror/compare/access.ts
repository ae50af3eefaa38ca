// Compares who may do what in the two clusters of a mirror.

import type { ProtectedResource } from '../../../../src/lib/access/actions.ts'
import { ErrorCode, valueOf } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { pacer } from '../../../../src/lib/base/pacer.ts'
import { CLUSTER_NAME, WILDCARD, type Acl } from '../../../../src/lib/metadata/acl.ts'
import { matchesFilter } from '../../../../src/lib/metadata/mirror-filter.ts'
import type { NameFilter } from '../../../../src/lib/metadata/mirror.ts'
import { isReservedName } from '../../../../src/lib/metadata/topic-name.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { aclChangesOf } from '../manager/acl-changes.ts'
import { aclText } from '../manager/acl-plan.ts'
import { readAcls, type SourceAcls } from '../manager/source-acls.ts'
import { difference, type Difference, type Sides } from './difference.ts'
import { readSourceAccess, type SourceAccess } from './source-access.ts'
import { hasSameNames, OTHERS, Verdicts, type Mismatch } from './verdicts.ts'

/** If more topics or groups differ, they share one name. */
const NAMES_MAX = 20
const SETTING = 'allow.everyone.if.no.acl.found'

const NOUNS: Readonly<Record<ProtectedResource, string>> = {
  TOPIC: 'topic',
  GROUP: 'group',
  TRANSACTIONAL_ID: 'transactional-id',
  SUBJECT: 'subject',
  CLUSTER: 'cluster'
}

const UNKNOWN = {
  unsupported: ['access:unsupported', 'an ACL of the source cannot be evaluated here'],
  default: ['access:default', `it has no ACLs at the source, which does not reveal ${SETTING}`],
  limit: ['access:limit', 'there are too many ACLs to compare']
} as const

interface Resource {
  readonly type: ProtectedResource
  /** A prefix followed by `*` stands for the names with that prefix that no other ACL names. */
  readonly name: string
  /** False if it has no copy, so that more access here exposes nothing of the source's. */
  readonly isCopied: boolean
}

type Finding = Mismatch & { readonly resource: Resource }

export async function compareAccess(sides: Sides): Promise<readonly Difference[]> {
  const { accessSettings, timers } = sides.deps
  const read = await resultOf(readAcls(sides.deps, sides.source))
  if (!read.ok && read.fault.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
    return [difference('unknown', 'access:acls', "the source's ACLs cannot be read without DESCRIBE on its cluster")]
  }
  const source = valueOf(read)
  if (source === undefined) {
    const text = 'the source allows every request, and this cluster enforces ACLs; check that its clients have them'
    return accessSettings.superUsers.size === 0 ? [] : [difference('deny', 'access:enforcement', text)]
  }
  const access = await readSourceAccess(sides.source, source.acls)
  const acls = localAcls(sides, source)
  const verdicts = new Verdicts({ ...access, ...source }, { ...accessSettings, acls }, pacer(timers))
  const findings: Finding[] = []
  const unknown: { readonly reason: keyof typeof UNKNOWN; readonly resource: Resource }[] = []
  for (const resource of resourcesOf(sides, source, acls)) {
    const outcome = await verdicts.compare(resource.type, resource.name)
    if (typeof outcome === 'string') unknown.push({ reason: outcome, resource })
    else for (const mismatch of examplesOf(sides, resource, outcome)) findings.push({ ...mismatch, resource })
  }
  return [
    ...describeFindings(sides, findings, verdicts),
    ...[...groupByKey(unknown, ({ reason }) => reason)].map(([reason, all]) => {
      const [name, text] = UNKNOWN[reason]
      const resources = all.map(({ resource }) => resource)
      return difference('unknown', name, `access to ${listResources(resources)} was not compared: ${text}`)
    }),
    ...compareSettings(sides, access, verdicts)
  ]
}

function copiedTopics({ isPlanned, topics }: Sides): string[] {
  return topics.filter(({ copy, obstacle }) => (isPlanned ? !obstacle : copy)).map(({ name }) => name)
}

/** For a planned mirror, returns the ACLs that this cluster will have. */
function localAcls(sides: Sides, source: SourceAcls): readonly Acl[] {
  const { deps, groups, isPlanned, mirror } = sides
  const { acls } = deps.image()
  if (!isPlanned || !mirror.settings.copyAcls) return [...acls.values()]
  const names = { topics: new Set(copiedTopics(sides)), groups: new Set(groups.map(({ group }) => group)) }
  return [...acls.values(), ...aclChangesOf(deps, mirror, source, names).add]
}

/**
 * Every name has the same ACLs as one of the names and prefixes in the ACLs, or as `*`. Those represent the resources
 * that the mirror does not list, or that do not exist yet.
 */
function resourcesOf(sides: Sides, source: SourceAcls, here: readonly Acl[]): Resource[] {
  const { deps, groups, isWhole, mirror } = sides
  const namesIn = (type: string) => [
    ...[...source.acls, ...here]
      .filter(({ resourceType }) => resourceType === type)
      .map(({ patternType, resourceName }) => resourceName + (patternType === 'PREFIXED' ? WILDCARD : '')),
    WILDCARD
  ]
  const selectedIn = (type: string, filter: NameFilter) =>
    isWhole ? [...new Set([...namesIn(type), ...filter.include])].filter((name) => matchesFilter(filter, name)) : []
  const of = (type: ProtectedResource, names: Iterable<string>, isCopied = false) =>
    [...new Set(names)].map((name) => ({ type, name, isCopied }))
  const topics = new Set(copiedTopics(sides))
  const groupNames = new Set(groups.map(({ group }) => group))
  const isUnused = (name: string) => !topics.has(name) && !deps.image().topicIdByName.has(name) && !isReservedName(name)
  return [
    ...of('TOPIC', topics, true),
    ...of('SUBJECT', source.isWeir ? namesIn('SUBJECT') : [], mirror.registry !== undefined),
    ...of('GROUP', groupNames, true),
    ...of('TRANSACTIONAL_ID', namesIn('TRANSACTIONAL_ID')),
    ...of('CLUSTER', [CLUSTER_NAME]),
    ...of('TOPIC', selectedIn('TOPIC', mirror.settings.topics).filter(isUnused)),
    ...of(
      'GROUP',
      selectedIn('GROUP', mirror.settings.groups).filter((name) => !groupNames.has(name))
    )
  ]
}

/**
 * Only access to copied data refuses a promotion. Without copied ACLs that is only READ, because operators are advised
 * to revoke WRITE at the source before they promote.
 */
function isRefused({ mirror }: Sides, { isCopied, type }: Resource, { isAllowedHere, operation }: Mismatch): boolean {
  return isAllowedHere && isCopied && type !== 'GROUP' && (operation === 'READ' || mirror.settings.copyAcls)
}

/** Keeps the first mismatch of each kind. READ comes first among the operations. */
function examplesOf(sides: Sides, resource: Resource, mismatches: readonly Mismatch[]): Mismatch[] {
  const kindOf = (one: Mismatch) => `${one.cause} ${one.isAllowedHere} ${isRefused(sides, resource, one)}`
  return [...groupByKey(mismatches, kindOf).values()].map(
    (same) => same.find(({ operation }) => operation === 'READ') ?? same[0]!
  )
}

function describeFindings(sides: Sides, findings: readonly Finding[], verdicts: Verdicts): Difference[] {
  const isEnforced = sides.deps.accessSettings.superUsers.size > 0
  const causeOf = ({ cause }: Finding) => (isEnforced ? cause : 'enforcement')
  const differing = groupByKey(
    [...new Set(findings.filter((one) => causeOf(one) === 'acls').map(({ resource }) => resource))],
    ({ isCopied, type }) => `${type} ${isCopied}`
  )
  const nameOf = (finding: Finding) => {
    const { isCopied, name, type } = finding.resource
    if (causeOf(finding) !== 'acls') return `access:${causeOf(finding)}`
    if (type === 'CLUSTER') return 'access:cluster'
    const isNamed = isCopied && type !== 'SUBJECT' && differing.get(`${type} true`)!.length <= NAMES_MAX
    return isNamed ? `access:${NOUNS[type]}:${name}` : `access:${NOUNS[type]}s`
  }
  return [...groupByKey(findings, (one) => `${one.isAllowedHere} ${nameOf(one)}`).values()].map((same) => {
    const refused = same.filter((one) => isRefused(sides, one.resource, one))
    const example = refused[0] ?? same[0]!
    const { isAllowedHere, resource } = example
    const resources = [...new Set((refused.length > 0 ? refused : same).map((one) => one.resource))]
    const others = resources.length > 1 ? ` (access also differs for ${listResources(resources.slice(1))})` : ''
    const remedy = remedyFor(causeOf(example), example, verdicts.explain(resource.type, resource.name, example))
    const text = `${requestText(example)}${others}; ${remedy}`
    // If ACLs are copied but this cluster allows access by default or enforces none, release 0.4 only warned and
    // allowed the promotion. That case remains a warning.
    const wasWarning = sides.mirror.settings.copyAcls && ['default', 'enforcement'].includes(causeOf(example))
    const isAdvisory = refused.length === 0 || wasWarning
    return difference(isAllowedHere ? 'expose' : 'deny', nameOf(example), text, { isAdvisory })
  })
}

function requestText({ here, host, isAllowedHere, operation, resource, source }: Finding): string {
  const unnamed = here === source ? 'a user that no ACL names' : 'a certificate that no ACL of the source names'
  const alias = here === source ? '' : `, which is ${here ?? 'no user'} here,`
  const from = host === WILDCARD ? '' : ` from ${host}`
  const sides = isAllowedHere ? 'here, but not at the source' : 'at the source, but not here'
  return `${source === OTHERS ? unnamed : source}${alias} may ${operation} ${resourceText(resource)}${from} ${sides}`
}

function remedyFor(cause: Mismatch['cause'] | 'enforcement', { isAllowedHere }: Finding, by: Acl | undefined): string {
  if (cause === 'enforcement') return 'this cluster does not enforce ACLs until super.users is set'
  if (cause === 'default') return `${SETTING} is ${isAllowedHere} here, so add ACLs or change that setting`
  if (cause === 'certificates') {
    return "set ssl.principal.mapping.rules here as at the source (Kafka's default is DEFAULT), and adapt super.users"
  }
  return by === undefined ? 'no ACL here decides this' : `this cluster has ${aclText(by)}`
}

function resourceText({ name, type }: Resource): string {
  return type === 'CLUSTER' ? 'the cluster' : `${NOUNS[type]}:${name}`
}

function listResources(resources: readonly Resource[]): string {
  const more = resources.length - 3
  return resources.slice(0, 3).map(resourceText).join(', ') + (more > 0 ? ` and ${more} more` : '')
}

function compareSettings({ deps: { accessSettings } }: Sides, source: SourceAccess, verdicts: Verdicts): Difference[] {
  const { acceptsCertificates, superUsers } = accessSettings
  if (superUsers.size === 0) return []
  const differences: Difference[] = []
  const remedy = 'clients that log in as them need ACLs here, or a place in super.users'
  const missing = [...(source.superUsers ?? [])].filter((principal) => !superUsers.has(principal))
  if (source.superUsers === undefined) {
    differences.push(difference('unknown', 'access:super-users', `the source hides its super users; ${remedy}`))
  } else if (missing.length > 0) {
    const text = `only the source has the super users ${missing.join('; ')}; ${remedy}`
    differences.push(difference('deny', 'access:super-users', text))
  }
  if (acceptsCertificates && verdicts.renamed.size === 0 && !hasSameNames(source, accessSettings)) {
    const reason = source.mappingRules
      ? `ssl.principal.mapping.rules is "${source.mappingRules.join('" or "')}" there`
      : 'its ssl.principal.mapping.rules cannot be read without DESCRIBE_CONFIGS on its cluster'
    const text = `certificate users may have other names here than at the source: ${reason}`
    differences.push(difference('unknown', 'access:certificates', text))
  }
  return differences
}
