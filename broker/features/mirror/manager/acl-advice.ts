// Tells the operator how to create the ACLs of a source that a mirror does not copy unchanged.

import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { shellWord } from '../../../../src/lib/base/shell-word.ts'
import { WILDCARD, type Acl } from '../../../../src/lib/metadata/acl.ts'

/** Returns one command for the ACLs that differ only in their operation. */
export function aclCommands(acls: readonly Acl[]): string[] {
  return [...groupByKey(acls, (acl) => JSON.stringify({ ...acl, operation: '' })).values()].map((same) => {
    const { host, patternType, permission, principal, resourceName, resourceType } = same[0]!
    const isPrefix = patternType === 'PREFIXED'
    const words = [
      principal,
      same.map(({ operation }) => wordOf(operation)).join(),
      resourceType === 'CLUSTER' ? 'cluster' : `${wordOf(resourceType)}:${resourceName}${isPrefix ? '*' : ''}`,
      ...(!isPrefix && resourceName !== WILDCARD && resourceName.endsWith('*') ? ['--literal'] : []),
      ...(host === WILDCARD ? [] : [`--host=${host}`]),
      ...(permission === 'DENY' ? ['--deny'] : [])
    ]
    return `weir acl add ${words.map(shellWord).join(' ')}`
  })
}

function wordOf(name: string): string {
  return name.toLowerCase().replaceAll('_', '-')
}
