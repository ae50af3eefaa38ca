// What the user may do with the cluster, and with the topic, group or transaction of the current page.

import { createContext } from 'preact'

import type { Permission, Permissions } from '../../api/permissions.ts'
import { useSession } from './session.ts'
import { useQuery } from './use-query.ts'

const POLL_MS = 15_000

type PermissionCheck = (permission: Permission) => boolean

export const PermissionContext = createContext<PermissionCheck>(() => true)

/** Nothing is permitted while the permissions load. If they fail to load, everything is, and the cluster decides. */
export function usePermissions(name: string | undefined): PermissionCheck {
  const { loginRequired } = useSession()
  const { data, loading } = useQuery<Permissions>(
    loginRequired ? '/permissions' : undefined,
    { name },
    { intervalMs: POLL_MS }
  )
  return (permission) => !loading && (data?.includes(permission) ?? true)
}
