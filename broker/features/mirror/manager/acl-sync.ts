// Adds and removes ACLs so that they match the source's.

import { throwIf } from '../../../../src/lib/base/error-code.ts'
import type { Acl } from '../../../../src/lib/metadata/acl.ts'
import { mirroredTopics } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { aclCommands } from './acl-advice.ts'
import { aclChangesOf, isOn } from './acl-changes.ts'
import { isGrant, NO_AUTHORIZER } from './acl-plan.ts'
import { CONTROLLER_CALL, type ManagedMirror } from './managed-mirror.ts'
import { distinct, NO_FINDINGS, problem, problemOf, type Findings } from './problems.ts'
import { readAcls } from './source-acls.ts'

const NOTICES_MAX = 200

/** For each group, the topics in which it has offsets at the source. */
export type GroupTopics = ReadonlyMap<string, readonly string[]>

/** Serves the successive managers of one mirror on one broker. */
export class AclSync {
  #notices: readonly MirrorProblem[] = []

  /** `upcoming` names the topics that are about to be created. They get their restrictions before they get any record. */
  async run(managed: ManagedMirror, groups: GroupTopics, upcoming: ReadonlySet<string>): Promise<Findings> {
    if (!managed.mirror().settings.copyAcls) return NO_FINDINGS
    const result = await resultOf(this.#copy(managed, groups, upcoming))
    const { problems, warnings } = result.ok
      ? result.value
      : { problems: [problemOf('acls', result.fault)], warnings: [] }
    return { problems, warnings: [...this.#notices, ...warnings] }
  }

  async #copy(managed: ManagedMirror, groups: GroupTopics, upcoming: ReadonlySet<string>): Promise<Findings> {
    const { deps } = managed
    const source = await readAcls(deps, managed.source)
    if (source === undefined) return { problems: [], warnings: [NO_AUTHORIZER] }
    const image = deps.image()
    const mirror = managed.mirror()
    const { manager, name, promotedNames } = mirror
    const copies = new Set(mirroredTopics(image, name).map((topic) => topic.name))
    const names = {
      topics: new Set([...copies, ...[...upcoming].filter((topic) => !image.topicIdByName.has(topic))]),
      groups: new Set([...groups].filter(([, used]) => used.some((topic) => copies.has(topic))).map(([group]) => group))
    }
    const { add, kept, plan, remove } = aclChangesOf(deps, mirror, source, names, mirror.copiedAcls)
    // The notices come first, because a failed call may still have taken effect.
    const notices = aclCommands(remove.filter(isAdministration)).map((command) =>
      problem('acls', `an administrator's ACL was removed at the source and here; to restore it, run \`${command}\``)
    )
    for (const { message } of notices) deps.logger.warn('mirror is removing an ACL', { mirror: name, reason: message })
    this.#notices = distinct([...this.#notices, ...notices]).slice(-NOTICES_MAX)
    // A local topic may still take an upcoming name. However, where no ACL means open access, an ALLOW is a restriction.
    const isEarly = (acl: Acl) =>
      isOn('TOPIC', upcoming, acl) && acl.permission === 'ALLOW' && !deps.accessSettings.allowsIfNoAclFound
    const fence = { managerEpoch: manager.epoch, promotedCount: promotedNames.size }
    for (const change of [
      { add: kept, remove: [] },
      { add: add.filter((acl) => !isEarly(acl)), remove }
    ]) {
      const { faults } = await deps.calls.syncAcls(name, { ...fence, ...change }, CONTROLLER_CALL)
      throwIf(faults.find((error) => error !== undefined))
    }
    return plan
  }
}

function isAdministration(acl: Acl): boolean {
  return acl.resourceType === 'CLUSTER' && isGrant(acl) && ['ALTER', 'ALL'].includes(acl.operation)
}
