// The vocabulary of ACLs, and the elements that the ACL list and the access check share.

import type { Acl } from '../../../api/access.ts'
import { Badge } from '../../components/badge.tsx'
import { Empty } from '../../components/states.tsx'
import type { Column } from '../../components/table.tsx'

export const CLUSTER_NAME = 'kafka-cluster'
const CONFIGS = ['DESCRIBE_CONFIGS', 'ALTER_CONFIGS']

/** The operations that have an effect on each type of resource. */
export const OPERATIONS: Readonly<Record<string, readonly string[]>> = {
  TOPIC: ['READ', 'WRITE', 'DESCRIBE', 'CREATE', 'DELETE', 'ALTER', ...CONFIGS],
  GROUP: ['READ', 'DESCRIBE', 'DELETE', ...CONFIGS],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'],
  SUBJECT: ['READ', 'WRITE', 'DESCRIBE', 'DELETE', ...CONFIGS],
  CLUSTER: ['DESCRIBE', 'ALTER', 'CREATE', ...CONFIGS, 'IDEMPOTENT_WRITE', 'CLUSTER_ACTION']
}

/** Converts a name such as `DESCRIBE_CONFIGS` to "Describe configs". */
export function labelOf(name: string): string {
  return name.charAt(0) + name.slice(1).toLowerCase().replaceAll('_', ' ')
}

export function optionsOf(names: readonly string[]) {
  return names.map((value) => ({ value, label: labelOf(value) }))
}

export function principalOf(user: string): string {
  return user.startsWith('User:') ? user : `User:${user}`
}

function resourceCell({ patternType, resourceName, resourceType }: Acl) {
  if (resourceType === 'CLUSTER') return 'Cluster'
  const type = labelOf(resourceType)
  if (patternType === 'LITERAL' && resourceName === '*') return `Every ${type.toLowerCase()}`
  return (
    <span class="wrap">
      <span class="muted">{patternType === 'PREFIXED' ? `${type} prefix` : type}</span>{' '}
      <span class="mono">{resourceName}</span>
    </span>
  )
}

export const ACL_COLUMNS: readonly Column<Acl>[] = [
  {
    header: 'User',
    sort: 'principal',
    cell: ({ principal }) => (
      <strong class="wrap">{principal === 'User:*' ? 'Everyone' : principal.replace(/^User:/, '')}</strong>
    )
  },
  {
    header: 'Permission',
    sort: 'operation',
    cell: ({ operation, permission }) => (
      <>
        <Badge tone={permission === 'DENY' ? 'danger' : 'ok'}>{labelOf(permission)}</Badge> {labelOf(operation)}
      </>
    )
  },
  { header: 'Resource', sort: 'resource', cell: resourceCell },
  {
    header: 'From',
    cell: ({ host }) => (host === '*' ? <span class="muted">Any host</span> : <span class="mono">{host}</span>)
  }
]

export function aclKey(acl: Acl): string {
  return JSON.stringify(acl)
}

export function AuthorizationDisabled() {
  return (
    <Empty icon="lock" title="Authorization is disabled">
      Every client may do everything. To enforce ACLs, set <code>super.users</code> on every node.
    </Empty>
  )
}
