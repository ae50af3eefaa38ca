// Adds and removes a mirror's ACLs so that they match the source's.

import { throwIf } from '../../../src/base/error-code.ts'
import { aclKey, type Acl } from '../../../src/metadata/acl.ts'
import { mirroredTopics } from '../../../src/metadata/mirror.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import { aclTargetOf, coveredNames, isLiteral, NO_AUTHORIZER, planAcls, readAcls } from './acl-plan.ts'
import { CONTROLLER_CALL, type ManagedMirror } from './managed-mirror.ts'
import { NO_FINDINGS, problemOf, type Findings } from './problems.ts'

/** `upcoming` names the topics that are about to be created. They get their restrictions before they get any record. */
export async function syncAcls(
  managed: ManagedMirror,
  groups: ReadonlySet<string>,
  upcoming: ReadonlySet<string>
): Promise<Findings> {
  if (!managed.mirror().settings.copyAcls) return NO_FINDINGS
  const result = await resultOf(copyAcls(managed, groups, upcoming))
  return result.ok ? result.value : { problems: [problemOf('acls', result.fault)], warnings: [] }
}

async function copyAcls(
  managed: ManagedMirror,
  groups: ReadonlySet<string>,
  upcoming: ReadonlySet<string>
): Promise<Findings> {
  const sourceAcls = await readAcls(managed.deps, managed.source)
  if (sourceAcls === undefined) return { problems: [], warnings: [NO_AUTHORIZER] }
  const { aclDefault, calls } = managed.deps
  const image = managed.deps.image()
  const { copiedAcls, manager, name, promotedNames } = managed.mirror()
  const copied = [...copiedAcls].flatMap((key) => image.acls.get(key) ?? [])
  // A group keeps following the source's ACLs when a round misses it, or when its topics have been promoted.
  const earlierGroups = copied
    .filter((acl) => acl.resourceType === 'GROUP' && isLiteral(acl))
    .map((acl) => acl.resourceName)
  const { acls, problems, warnings } = planAcls(sourceAcls, {
    ...aclTargetOf(image, managed.mirror()),
    topics: new Set([...mirroredTopics(image, name).map((topic) => topic.name), ...upcoming, ...promotedNames]),
    groups: new Set([...groups, ...earlierGroups]),
    aclDefault
  })
  const isOn = (topics: ReadonlySet<string>, acl: Acl) =>
    acl.resourceType === 'TOPIC' && isLiteral(acl) && topics.has(acl.resourceName)
  // A local topic may still take an upcoming name. However, where no ACL means open access, an ALLOW is a restriction.
  const isEarly = (acl: Acl) => isOn(upcoming, acl) && acl.permission === 'ALLOW' && aclDefault !== 'open'
  const add = [...acls]
    .filter(([key, acl]) => !image.acls.has(key) && !isOn(promotedNames, acl) && !isEarly(acl))
    .map(([, acl]) => acl)
  // A DENY stays while the plan is incomplete, since its replacement may be what is missing.
  const remove = copied.filter(
    (acl) =>
      !acls.has(aclKey(acl)) && !isOn(promotedNames, acl) && (acl.permission === 'ALLOW' || problems.length === 0)
  )
  // Promoted topics keep what a removed pattern gave them.
  const kept = remove
    .filter(({ resourceType }) => resourceType === 'TOPIC')
    .flatMap((acl) =>
      coveredNames(acl, promotedNames).map((resourceName): Acl => ({ ...acl, patternType: 'LITERAL', resourceName }))
    )
  for (const change of [
    { add: kept, remove: [] },
    { add, remove }
  ]) {
    const { faults } = await calls.syncAcls(name, { managerEpoch: manager.epoch, ...change }, CONTROLLER_CALL)
    throwIf(faults.find((error) => error !== undefined))
  }
  return { problems, warnings }
}
