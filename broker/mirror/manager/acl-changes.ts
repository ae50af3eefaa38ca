// Decides which ACLs a mirror adds and removes. Nothing records who created an ACL, so one that the source lacks may be
// the operator's. It is removed only if the mirror has seen the source lose it. The comparison reports the others.

import type { Acl } from '../../../src/metadata/acl.ts'
import { aclScopeOf, coveredNames, isGrant, isLiteral, planAcls, type AclPlan, type CopiedNames } from './acl-plan.ts'
import type { MirrorDependencies } from './managed-mirror.ts'
import type { SourceAcls } from './source-acls.ts'

export interface AclChanges {
  readonly plan: AclPlan
  /** These preserve the access to this cluster's own topics, so they must be added before anything is removed. */
  readonly kept: readonly Acl[]
  readonly add: readonly Acl[]
  readonly remove: readonly Acl[]
}

/** `earlier` has the ACLs that previous rounds have planned, by `aclKey`. */
export function aclChangesOf(
  deps: Pick<MirrorDependencies, 'accessSettings' | 'image'>,
  mirror: Parameters<typeof aclScopeOf>[1],
  source: SourceAcls,
  { groups, topics }: CopiedNames,
  earlier: ReadonlyMap<string, Acl> = new Map()
): AclChanges {
  const hasPromoted = mirror.promotedNames.size > 0
  // A group keeps its ACLs when a round misses it.
  const earlierGroups = [...earlier.values()].filter((acl) => acl.resourceType === 'GROUP' && isLiteral(acl))
  const followed = hasPromoted ? groups : new Set([...groups, ...earlierGroups.map((acl) => acl.resourceName)])
  const scope = aclScopeOf(deps, mirror, source, { topics, groups: followed })
  const { existing, ownTopics } = scope
  const plan = planAcls(source.acls, scope)
  const isRevoked = (key: string, acl: Acl) =>
    earlier.has(key) &&
    !isOn('TOPIC', ownTopics, acl) &&
    (!hasPromoted || acl.resourceType === 'TOPIC' || isOn('GROUP', groups, acl)) &&
    // A DENY stays while the plan is incomplete, since its replacement may be what is missing.
    (isGrant(acl) || plan.problems.length === 0)
  const remove = [...existing]
    .filter(([key, acl]) => !plan.acls.has(key) && !plan.shared.has(key) && isRevoked(key, acl))
    .map(([, acl]) => acl)
  return {
    plan,
    kept: remove
      .filter(({ resourceType }) => resourceType === 'TOPIC')
      .flatMap((acl) =>
        coveredNames(acl, ownTopics).map((resourceName): Acl => ({ ...acl, patternType: 'LITERAL', resourceName }))
      ),
    add: [...plan.acls].filter(([key]) => !existing.has(key)).map(([, acl]) => acl),
    remove
  }
}

export function isOn(type: Acl['resourceType'], names: ReadonlySet<string>, acl: Acl): boolean {
  return acl.resourceType === type && isLiteral(acl) && names.has(acl.resourceName)
}
