// Derives this cluster's ACLs from those of a source. If the mirror fills an empty cluster, they are copied unchanged.
// Otherwise each copy is literal and names a copied topic or group, so that none applies to this cluster's own resources.

import { ErrorCode, errorName, weirError } from '../../../src/base/error-code.ts'
import { getOrCreate, groupByKey } from '../../../src/base/maps.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import { describeAcls } from '../../../src/kafka/messages/access-messages.ts'
import {
  aclKey,
  aclOf,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  KAFKA_RESOURCE_TYPES,
  WILDCARD,
  type Acl
} from '../../../src/metadata/acl.ts'
import { isInternalTopic } from '../../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { isMirrored, type MirrorImage } from '../../../src/metadata/mirror.ts'
import type { MirrorProblem } from '../../../src/rpc/messages.ts'
import { aclCommands } from './acl-advice.ts'
import { distinct, problem, type Findings } from './problems.ts'
import { askSeveral, type SamplingPorts } from './several-brokers.ts'

const ANY = 1
const COPIED_ACLS_MAX = 100_000
const WARNINGS_MAX = 100
/** ACLs on the cluster are left to the operator, because they would let the source's administrators control this one. */
const COPIED_TYPES = ['TOPIC', 'GROUP', 'TRANSACTIONAL_ID']

/** An ACL of the source. It may have values that this cluster does not know. */
export type SourceAcl = { readonly [Field in keyof Acl]: string }

/** How this cluster treats a resource without ACLs: `denied` to all, `open` to all, or `unenforced` like any other. */
export type AclDefault = 'denied' | 'open' | 'unenforced'

export interface AclTarget {
  /** True if this cluster takes the place of the whole source. */
  readonly isWhole: boolean
  /** The topics that the source does not govern: local and promoted ones, and those of other mirrors. */
  readonly ownTopics: ReadonlySet<string>
  readonly existing: MetadataImage['acls']
}

export interface AclScope extends AclTarget {
  readonly topics: ReadonlySet<string>
  readonly groups: ReadonlySet<string>
  readonly aclDefault: AclDefault
}

export interface AclPlan extends Findings {
  /** By `aclKey`. */
  readonly acls: ReadonlyMap<string, Acl>
}

/**
 * Resolves with the ALLOWs that several brokers all have, and the DENYs that any of them has, so that a stale broker
 * cannot undo a revocation. Resolves with undefined if the source has no authorizer. Rejects with a WeirError.
 */
export async function readAcls(ports: SamplingPorts, source: KafkaSource): Promise<readonly SourceAcl[] | undefined> {
  const { brokers } = await source.metadata([])
  const views = (await askSeveral(ports, brokers, (id) => readAclsAt(source, id))).filter((acls) => acls !== undefined)
  if (views.length === 0) return undefined
  return [...groupByKey(views.flat(), (acl) => JSON.stringify(acl)).values()]
    .filter((same) => same.length >= views.length || same[0]!.permission !== 'ALLOW')
    .map((same) => same[0]!)
}

async function readAclsAt(source: KafkaSource, brokerId: number): Promise<readonly SourceAcl[] | undefined> {
  const { errorCode, resources } = await source.send(brokerId, describeAcls, {
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY
  })
  if (errorCode === ErrorCode.SECURITY_DISABLED) return undefined
  if (errorCode !== 0) {
    const name = errorName(errorCode)
    throw weirError(name, `cannot read the source's ACLs: ${name}`, 'the mirror needs DESCRIBE on that cluster')
  }
  return resources.flatMap(({ acls, patternType, resourceName, resourceType }) =>
    acls.map(({ host, operation, permissionType, principal }) => ({
      resourceType: nameOf(KAFKA_RESOURCE_TYPES, resourceType),
      resourceName,
      patternType: nameOf(PATTERN_TYPES, patternType),
      principal,
      host,
      operation: nameOf(OPERATIONS, operation),
      permission: nameOf(PERMISSIONS, permissionType)
    }))
  )
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(codes).find((name) => codes[name] === code) ?? `UNKNOWN_${code}`
}

export const NO_AUTHORIZER = problem('acls', 'the source has no authorizer, so there are no ACLs to copy')

/** Once a mirror has copied more than literal names, a new local topic or an exclusion does not revoke those ACLs. */
export function aclTargetOf(
  image: MetadataImage,
  { copiedAcls, name, settings: { groups, topics } }: Pick<MirrorImage, 'copiedAcls' | 'name' | 'settings'>
): AclTarget {
  const own = [...image.topics.values()].filter(
    (topic) => !isInternalTopic(image, topic.name) && !(topic.mirror?.name === name && isMirrored(topic))
  )
  const isAlone = own.length === 0 && [...image.mirrors.keys()].every((other) => other === name)
  const wasWhole = [...copiedAcls]
    .flatMap((key) => image.acls.get(key) ?? [])
    .some((acl) => !isLiteral(acl) || acl.resourceType === 'TRANSACTIONAL_ID')
  const hasNo = (kind: 'include' | 'exclude') => topics[kind].length + groups[kind].length === 0
  return {
    isWhole: hasNo('include') && (wasWhole || (isAlone && hasNo('exclude'))),
    ownTopics: new Set(own.map((topic) => topic.name)),
    existing: image.acls
  }
}

export function planAcls(source: readonly SourceAcl[], scope: AclScope): AclPlan {
  const acls = new Map<string, Acl>()
  const problems: MirrorProblem[] = []
  const left: SourceAcl[] = []
  /** The resources that lack one of their DENYs, and therefore get no ALLOW. */
  const withheld = new Set<string>()
  const covered = new Map<string, readonly string[]>()
  const denials = source.filter((acl) => !isGrant(acl))
  const wholeTypes = new Set(
    COPIED_TYPES.filter(
      (type) => scope.isWhole && denials.every((acl) => acl.resourceType !== type || isSupported(acl))
    )
  )
  for (const acl of [...denials, ...source.filter(isGrant)]) {
    const canEnforce = isSupported(acl)
    if (canEnforce && wholeTypes.has(acl.resourceType) && sparesOwnTopics(acl, scope) && acls.size < COPIED_ACLS_MAX) {
      acls.set(aclKey(acl), acl)
      continue
    }
    const copied = acl.resourceType === 'TOPIC' ? scope.topics : acl.resourceType === 'GROUP' ? scope.groups : undefined
    const names = copied ? getOrCreate(covered, resourceText(acl), () => coveredNames(acl, copied)) : []
    if (names.length === 0 || (canEnforce && !isLiteral(acl))) left.push(acl)
    let failure: string | undefined
    for (const resourceName of names) {
      const id = `${acl.resourceType} ${resourceName}`
      if (isGrant(acl) && withheld.has(id)) continue
      const copy = aclOf({ ...acl, patternType: 'LITERAL', resourceName })
      if (canEnforce && copy.ok && acls.size < COPIED_ACLS_MAX) acls.set(aclKey(copy.value), copy.value)
      else {
        failure = canEnforce && copy.ok ? `exceeds the limit of ${COPIED_ACLS_MAX} ACLs` : 'cannot be enforced here'
        if (!isGrant(acl)) withheld.add(id)
      }
    }
    if (failure === undefined) continue
    const text = `${aclText(acl)} ${failure}; change it at the source, or stop copying ACLs`
    problems.push(problem('acls', text, { needsAction: true }))
  }
  return {
    acls,
    problems: distinct(problems).slice(0, WARNINGS_MAX),
    warnings: [...DEFAULT_WARNINGS[scope.aclDefault], ...adviceOn(left, scope)].map((text) => problem('acls', text))
  }
}

/** A pattern that is already here stays when a topic that it covers is created or promoted. */
function sparesOwnTopics(acl: Acl, { existing, ownTopics }: AclScope): boolean {
  if (acl.resourceType !== 'TOPIC' || (!isLiteral(acl) && existing.has(aclKey(acl)))) return true
  return coveredNames(acl, ownTopics).length === 0
}

/** Grants on single topics and groups that are not copied come last, since they rarely matter here. */
function adviceOn(left: readonly SourceAcl[], { existing }: AclScope): string[] {
  const isUsable = (acl: SourceAcl): acl is Acl =>
    isSupported(acl) && [...COPIED_TYPES, 'CLUSTER'].includes(acl.resourceType)
  const rankOf = (acl: Acl) => Number(isGrant(acl) && isLiteral(acl) && ['TOPIC', 'GROUP'].includes(acl.resourceType))
  const missing = left.filter(isUsable).filter((acl) => !existing.has(aclKey(acl)))
  const texts = [
    ...left.filter((acl) => !isUsable(acl)).map((acl) => `${aclText(acl)} is not copied: it cannot be enforced here`),
    ...aclCommands(missing.sort((a, b) => rankOf(a) - rankOf(b))).map(
      (command) => `an ACL reaches beyond the copied topics and groups; if it is needed here, run \`${command}\``
    )
  ]
  const omitted = texts.splice(WARNINGS_MAX).length
  return omitted === 0 ? texts : [...texts, `${omitted} more ACLs differ here`]
}

const DEFAULT_WARNINGS: Readonly<Record<AclDefault, readonly string[]>> = {
  denied: [],
  open: ['allow.everyone.if.no.acl.found is true here, so a copy without ACLs is open to every user'],
  unenforced: ['this cluster does not enforce ACLs, because super.users is empty']
}

function resourceText({ patternType, resourceName, resourceType }: SourceAcl): string {
  return `${patternType} ${resourceType} "${resourceName}"`
}

function aclText(acl: SourceAcl): string {
  return `${acl.permission} ${acl.operation} for ${acl.principal} from ${acl.host} on ${resourceText(acl)}`
}

function isGrant({ permission }: SourceAcl): boolean {
  return permission === 'ALLOW'
}

function isSupported(acl: SourceAcl): acl is Acl {
  return aclOf(acl).ok && acl.principal.startsWith('User:') && !acl.host.includes('/')
}

export function isLiteral({ patternType, resourceName }: SourceAcl): boolean {
  return patternType === 'LITERAL' && resourceName !== WILDCARD
}

/** A pattern of an unknown type may cover any name. */
export function coveredNames(acl: SourceAcl, names: ReadonlySet<string>): readonly string[] {
  const { patternType, resourceName } = acl
  if (isLiteral(acl)) return names.has(resourceName) ? [resourceName] : []
  // A literal ACL for a group with the name `*` would be a wildcard.
  return [...names].filter((name) => name !== WILDCARD && (patternType !== 'PREFIXED' || name.startsWith(resourceName)))
}
