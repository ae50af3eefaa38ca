// Generates ACLs over a few users, hosts and names, for the property tests of mirrors.

import type { SeededRandom } from '../../src/lib/base/seeded-random.ts'
import {
  CLUSTER_NAME,
  OPERATIONS as OPERATION_CODES,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
  type Acl,
  type Operation
} from '../../src/lib/metadata/acl.ts'

export interface TestUser {
  /** The password user's name, or the certificate's common name. */
  readonly name: string
  /** Set for a certificate. */
  readonly organization?: string
}

/** Two certificates and a password share a name. The last two users are never named in an ACL. */
export const USERS: readonly TestUser[] = [
  { name: 'bob', organization: 'Acme' },
  { name: 'bob', organization: 'Other' },
  { name: 'carol', organization: 'Acme' },
  { name: 'bob' },
  { name: 'alice' },
  { name: 'alice', organization: 'Acme' },
  { name: 'dave' }
]
export const HOSTS = ['127.0.0.1', '127.0.0.2']
/** The names of topics, groups and transactional ids. */
export const NAMES = ['app', 'app-1', 'pay']

const TYPES = ['TOPIC', 'TOPIC', 'TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const
const OPERATIONS: readonly Operation[] = [
  'ALL',
  'READ',
  'READ',
  'WRITE',
  'DESCRIBE',
  'DELETE',
  'ALTER',
  'ALTER_CONFIGS'
]

export function kafkaPrincipal({ name, organization }: TestUser): string {
  return organization === undefined ? `User:${name}` : `User:CN=${name},O=${organization}`
}

export function randomAcls(random: SeededRandom, count: number): Acl[] {
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)]!
  return Array.from({ length: count }, () => ({
    ...(random.below(40) === 0
      ? { resourceType: 'CLUSTER', patternType: 'LITERAL', resourceName: CLUSTER_NAME }
      : random.below(3) === 0
        ? { resourceType: pick(TYPES), patternType: 'PREFIXED', resourceName: pick(['a', 'app', 'app-', 'p']) }
        : { resourceType: pick(TYPES), patternType: 'LITERAL', resourceName: pick([...NAMES, '*']) }),
    principal: pick([...USERS.slice(0, -2).map(kafkaPrincipal), 'User:*', 'User:*']),
    host: pick(['*', '*', '*', ...HOSTS]),
    operation: pick(OPERATIONS),
    permission: pick(['ALLOW', 'ALLOW', 'DENY'] as const)
  }))
}

/** Returns an ACL as an element of a CreateAcls request. */
export function creationOf(acl: Acl) {
  const { host, principal, resourceName } = acl
  return {
    resourceType: RESOURCE_TYPES[acl.resourceType],
    resourceName,
    resourcePatternType: PATTERN_TYPES[acl.patternType],
    principal,
    host,
    operation: OPERATION_CODES[acl.operation],
    permissionType: PERMISSIONS[acl.permission]
  }
}
