// Derives this cluster's ACLs from those of a source. Every copied ACL is literal and names a copied topic or group. A
// prefix or wildcard would also apply to this cluster's own resources, including those that are created later.

import { ErrorCode, errorName, weirError } from '../../../src/base/error-code.ts'
import { groupByKey } from '../../../src/base/maps.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import { describeAcls } from '../../../src/kafka/messages/access-messages.ts'
import {
  aclKey,
  aclOf,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
  WILDCARD,
  type Acl
} from '../../../src/metadata/acl.ts'
import type { MirrorProblem } from '../../../src/rpc/messages.ts'
import { distinct, problem, type Findings } from './problems.ts'
import { askSeveral, type SamplingPorts } from './several-brokers.ts'

const ANY = 1
const COPIED_ACLS_MAX = 100_000
const WARNINGS_MAX = 100

/** An ACL of the source. It may have values that this cluster does not know. */
export type SourceAcl = { readonly [Field in keyof Acl]: string }

/** How this cluster treats a resource without ACLs: `denied` to all, `open` to all, or `unenforced` like any other. */
export type AclDefault = 'denied' | 'open' | 'unenforced'

export interface AclScope {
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
      resourceType: nameOf(RESOURCE_TYPES, resourceType),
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

export function planAcls(source: readonly SourceAcl[], scope: AclScope): AclPlan {
  const acls = new Map<string, Acl>()
  const problems: MirrorProblem[] = []
  const notes = new Set<string>()
  /** The resources that lack one of their DENYs, and therefore get no ALLOW. */
  const withheld = new Set<string>()
  const isGrant = ({ permission }: SourceAcl) => permission === 'ALLOW'
  for (const acl of [...source.filter((one) => !isGrant(one)), ...source.filter(isGrant)]) {
    const resource = `${acl.patternType} ${acl.resourceType} "${acl.resourceName}"`
    const names = coveredNames(acl, scope)
    if (names.length === 0) notes.add(`the ACLs on ${resource} are not copied: they name no copied topic or group`)
    else if (!isLiteral(acl)) notes.add(`the ACLs on ${resource} apply here only to what the mirror has copied`)
    const isSupported = aclOf(acl).ok && acl.principal.startsWith('User:') && !acl.host.includes('/')
    let failure: string | undefined
    for (const resourceName of names) {
      const id = `${acl.resourceType} ${resourceName}`
      if (isGrant(acl) && withheld.has(id)) continue
      const copy = aclOf({ ...acl, patternType: 'LITERAL', resourceName })
      if (isSupported && copy.ok && acls.size < COPIED_ACLS_MAX) acls.set(aclKey(copy.value), copy.value)
      else {
        failure = isSupported && copy.ok ? `exceeds the limit of ${COPIED_ACLS_MAX} ACLs` : 'cannot be enforced here'
        if (!isGrant(acl)) withheld.add(id)
      }
    }
    if (failure === undefined) continue
    const text = `${acl.permission} ${acl.operation} for ${acl.principal} from ${acl.host} on ${resource} ${failure}`
    problems.push(problem('acls', `${text}; change it at the source, or stop copying ACLs`, { needsAction: true }))
  }
  const texts = [...DEFAULT_WARNINGS[scope.aclDefault], ...[...notes].slice(0, WARNINGS_MAX)]
  if (notes.size > WARNINGS_MAX) texts.push(`the ACLs on ${notes.size - WARNINGS_MAX} more resources differ here`)
  return {
    acls,
    problems: distinct(problems).slice(0, WARNINGS_MAX),
    warnings: texts.map((text) => problem('acls', text))
  }
}

const DEFAULT_WARNINGS: Readonly<Record<AclDefault, readonly string[]>> = {
  denied: [],
  open: ['allow.everyone.if.no.acl.found is true here, so a copy without ACLs is open to every user'],
  unenforced: ['this cluster does not enforce ACLs, because super.users is empty']
}

function isLiteral({ patternType, resourceName }: SourceAcl): boolean {
  return patternType === 'LITERAL' && resourceName !== WILDCARD
}

/** A pattern of an unknown type may cover any name. */
function coveredNames(acl: SourceAcl, { groups, topics }: AclScope): readonly string[] {
  const { patternType, resourceName, resourceType } = acl
  const names = resourceType === 'TOPIC' ? topics : resourceType === 'GROUP' ? groups : new Set<string>()
  if (isLiteral(acl)) return names.has(resourceName) ? [resourceName] : []
  // A literal ACL for a group with the name `*` would be a wildcard.
  return [...names].filter((name) => name !== WILDCARD && (patternType !== 'PREFIXED' || name.startsWith(resourceName)))
}
