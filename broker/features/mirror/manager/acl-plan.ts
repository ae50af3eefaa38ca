// Derives this cluster's ACLs from those of a source. If the mirror fills an empty cluster, they are copied unchanged.
// Otherwise each copy is literal and names a copied topic or group, so that none applies to this cluster's own resources.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { aclKey, aclOf, WILDCARD, type Acl } from '../../../../src/lib/metadata/acl.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { isFollowing, isMirrored, type MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { aclCommands } from './acl-advice.ts'
import { localPrincipalsOf, type LocalPrincipals } from './certificate-names.ts'
import type { MirrorDependencies } from './managed-mirror.ts'
import { distinct, problem, type Findings } from './problems.ts'
import { isSupported, type SourceAcl, type SourceAcls } from './source-acls.ts'

const COPIED_ACLS_MAX = 100_000
const WARNINGS_MAX = 100
const CLIENT_TYPES = ['TOPIC', 'GROUP', 'TRANSACTIONAL_ID']
const ALL_TYPES = new Set([...CLIENT_TYPES, 'CLUSTER', 'SUBJECT'])

/** The names that get literal ACLs. */
export interface CopiedNames {
  readonly topics: ReadonlySet<string>
  readonly groups: ReadonlySet<string>
}

export interface AclScope extends CopiedNames {
  /** The types of resources for which this cluster takes the place of the source. Their ACLs are copied unchanged. */
  readonly wholeTypes: readonly string[]
  /** The topics that the source does not govern: local and promoted ones, and those of other mirrors. */
  readonly ownTopics: ReadonlySet<string>
  readonly existing: MetadataImage['acls']
  readonly localPrincipals: LocalPrincipals
}

export interface AclPlan extends Findings {
  /** By `aclKey`. */
  readonly acls: ReadonlyMap<string, Acl>
  /** The keys of further ACLs that both clusters have. The mirror would not add them, but does not remove them. */
  readonly shared: ReadonlySet<string>
}

export const NO_AUTHORIZER = problem('acls', 'the source has no authorizer, so there are no ACLs to copy')

export function aclScopeOf(
  { accessSettings, image: currentImage }: Pick<MirrorDependencies, 'accessSettings' | 'image'>,
  mirror: Pick<MirrorImage, 'awaitsSchemas' | 'mayCopyAllAcls' | 'name' | 'promotedNames' | 'registry' | 'settings'>,
  { isWeir }: SourceAcls,
  names: CopiedNames
): AclScope {
  const image = currentImage()
  const { mayCopyAllAcls, name, promotedNames } = mirror
  const own = [...image.topics.values()]
    .filter((topic) => !isInternalTopic(image, topic.name) && !(topic.mirror?.name === name && isMirrored(topic)))
    .map((topic) => topic.name)
  const isAlone =
    own.every((topic) => promotedNames.has(topic)) && [...image.mirrors.keys()].every((other) => other === name)
  const isWhole = isAlone && !hasFilters(mirror)
  // Kafka's ACLs on the cluster are left to the operator, because they would let its administrators control this one.
  const hasAllTypes = isWeir && mayCopyAllAcls === true
  const types = [
    ...(isWhole ? CLIENT_TYPES : []),
    ...(hasAllTypes && isWhole ? ['CLUSTER'] : []),
    ...(hasAllTypes && isFollowing(mirror) ? ['SUBJECT'] : [])
  ]
  return {
    ...names,
    // The clients of a promoted topic also depend on groups, transactional ids, subjects and the cluster.
    wholeTypes: promotedNames.size === 0 ? types : types.filter((type) => type === 'TOPIC'),
    ownTopics: new Set([...own, ...promotedNames]),
    existing: image.acls,
    localPrincipals: localPrincipalsOf(accessSettings.mappingRules)
  }
}

function hasFilters({ settings: { groups, topics } }: Pick<MirrorImage, 'settings'>): boolean {
  return [topics, groups].some(({ exclude, include }) => include.length + exclude.length > 0)
}

export function planAcls(source: readonly SourceAcl[], scope: AclScope): AclPlan {
  const acls = new Map<string, Acl>()
  const shared = new Set<string>()
  const problems: MirrorProblem[] = []
  const left: SourceAcl[] = []
  /** The resources that lack one of their DENYs, and therefore get no ALLOW. */
  const withheld = new Set<string>()
  const covered = new Map<string, readonly string[]>()
  const denials = source.filter((acl) => !isGrant(acl)).flatMap((acl) => withLocalPrincipals(acl, scope))
  const incompleteTypes = new Set(denials.filter((acl) => !isSupported(acl)).map((acl) => acl.resourceType))
  for (const acl of [...denials, ...source.filter(isGrant)]) {
    const canEnforce = isSupported(acl)
    const copied = acl.resourceType === 'TOPIC' ? scope.topics : acl.resourceType === 'GROUP' ? scope.groups : undefined
    if (canEnforce && !incompleteTypes.has(acl.resourceType)) {
      if (scope.wholeTypes.includes(acl.resourceType) && sparesOwnTopics(acl, scope) && acls.size < COPIED_ACLS_MAX) {
        acls.set(aclKey(acl), acl)
        continue
      }
      if ((copied === undefined || !isLiteral(acl)) && scope.existing.has(aclKey(acl))) {
        shared.add(aclKey(acl))
        continue
      }
    }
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
    shared,
    problems: distinct(problems).slice(0, WARNINGS_MAX),
    warnings: adviceOn(left, scope).map((text) => problem('acls', text))
  }
}

/** A DENY also gets the name that its certificate has here. An ALLOW cannot, because others may have that name too. */
function withLocalPrincipals(denial: SourceAcl, { localPrincipals }: AclScope): SourceAcl[] {
  const principals = new Set([denial.principal, ...localPrincipals(denial.principal)])
  return [...principals].map((principal) => ({ ...denial, principal }))
}

/** A pattern that is already here stays when a topic that it covers is created or promoted. */
function sparesOwnTopics(acl: Acl, { existing, ownTopics }: AclScope): boolean {
  if (acl.resourceType !== 'TOPIC' || (!isLiteral(acl) && existing.has(aclKey(acl)))) return true
  return coveredNames(acl, ownTopics).length === 0
}

/** Grants on single topics and groups that are not copied come last, since they rarely matter here. */
function adviceOn(left: readonly SourceAcl[], { existing }: AclScope): string[] {
  const isUsable = (acl: SourceAcl): acl is Acl => isSupported(acl) && ALL_TYPES.has(acl.resourceType)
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

function resourceText({ patternType, resourceName, resourceType }: SourceAcl): string {
  return `${patternType} ${resourceType} "${resourceName}"`
}

export function aclText(acl: SourceAcl): string {
  return `${acl.permission} ${acl.operation} for ${acl.principal} from ${acl.host} on ${resourceText(acl)}`
}

export function isGrant({ permission }: SourceAcl): boolean {
  return permission === 'ALLOW'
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
