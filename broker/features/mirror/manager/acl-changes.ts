// Decides which ACLs a mirror adds and removes. It removes only those that it has created or adopted, because any other
// may be the operator's. The comparison reports those.

import type { Acl } from '../../../../src/lib/metadata/acl.ts'
import { aclScopeOf, coveredNames, isGrant, isLiteral, planAcls, type AclPlan, type CopiedNames } from './acl-plan.ts'
import type { MirrorDependencies } from './managed-mirror.ts'
import type { SourceAcls } from './source-acls.ts'

export interface AclChanges {
  readonly plan: AclPlan
  /** These preserve the access to this cluster's own topics, so they must be added before anything is removed. */
  readonly kept: readonly Acl[]
  /** This includes the ACLs to adopt. */
  readonly add: readonly Acl[]
  readonly remove: readonly Acl[]
}

/** `copied` is the mirror's `copiedAcls`. */
export function aclChangesOf(
  deps: Pick<MirrorDependencies, 'accessSettings' | 'image'>,
  mirror: Parameters<typeof aclScopeOf>[1],
  source: SourceAcls,
  { groups, topics }: CopiedNames,
  copied: ReadonlySet<string> = new Set()
): AclChanges {
  const { acls, orphanedAcls } = deps.image()
  const hasPromoted = mirror.promotedNames.size > 0
  // A group keeps its ACLs when a round misses it.
  const earlierGroups = [...copied]
    .flatMap((key) => acls.get(key) ?? [])
    .filter((acl) => acl.resourceType === 'GROUP' && isLiteral(acl))
  const followed = hasPromoted ? groups : new Set([...groups, ...earlierGroups.map((acl) => acl.resourceName)])
  const scope = aclScopeOf(deps, mirror, source, { topics, groups: followed })
  const { existing, ownTopics } = scope
  const plan = planAcls(source.acls, scope)
  const isRevoked = (key: string, acl: Acl) =>
    copied.has(key) &&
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
    add: [...plan.acls].filter(([key]) => !existing.has(key) || orphanedAcls?.has(key) === true).map(([, acl]) => acl),
    remove
  }
}

export function isOn(type: Acl['resourceType'], names: ReadonlySet<string>, acl: Acl): boolean {
  return acl.resourceType === type && isLiteral(acl) && names.has(acl.resourceName)
}
