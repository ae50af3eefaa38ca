// Lists what a user may do, so that the console can hide the other actions. The cluster still authorizes each request.

import { ACTIONS, type ActionName } from '../../../lib/access/actions.ts'
import type { Access } from '../../../lib/access/authorizer.ts'
import type { Principal } from '../../../lib/base/principal.ts'
import type { Permissions } from '../api/permissions.ts'

/** Writes nothing to the audit log, and does not reveal whether a resource called `name` exists. */
export function listPermissions(access: Access, principal: Principal, name: string): Permissions {
  const allowed = (Object.keys(ACTIONS) as ActionName[]).filter((action) =>
    access.isAuthorized(principal, action, name)
  )
  return access.canCreateSomeTopic(principal) ? [...allowed, 'createSomeTopic'] : allowed
}
