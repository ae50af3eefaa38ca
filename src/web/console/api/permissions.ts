// The JSON types of /console/api/permissions.

import type { ActionName } from '../../../lib/access/actions.ts'

export type Permission = ActionName | 'createSomeTopic'

/** `GET /permissions?name=`: what the user may do with the cluster, and with a resource of that name. */
export type Permissions = readonly Permission[]
