// Kafka-compatible access control lists (ACLs): their types, validation and filter matching.

import { err, type Result } from '../base/error-code.ts'
import { quoteValue } from '../base/secrets.ts'

/** The codes that the Kafka protocol uses for resource types. Each is encoded as one byte. */
export const KAFKA_RESOURCE_TYPES = {
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7
}
/** SUBJECT is a schema registry subject. Its code is only used in metadata records, and leaves room for Kafka's. */
export const RESOURCE_TYPES = { ...KAFKA_RESOURCE_TYPES, SUBJECT: 100 }
/** With PREFIXED, an ACL applies to every resource whose name starts with the ACL's resource name. */
export const PATTERN_TYPES = { LITERAL: 3, PREFIXED: 4 }
export const OPERATIONS = {
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15
}
export const PERMISSIONS = { DENY: 2, ALLOW: 3 }

export type ResourceType = keyof typeof RESOURCE_TYPES
export type PatternType = keyof typeof PATTERN_TYPES
export type Operation = keyof typeof OPERATIONS
export type Permission = keyof typeof PERMISSIONS

/** Matches any resource name, any principal of a given type, or any host. */
export const WILDCARD = '*'
/** Name of the only resource of type CLUSTER. */
export const CLUSTER_NAME = 'kafka-cluster'

export interface Acl {
  readonly resourceType: ResourceType
  readonly resourceName: string
  readonly patternType: PatternType
  /** A principal such as `User:alice`, or `User:*` for all users. */
  readonly principal: string
  /** The client's IP address, or `*` for any host. */
  readonly host: string
  readonly operation: Operation
  readonly permission: Permission
}

/** Returns a string that uniquely identifies an ACL, for use as a map key. */
export function aclKey(acl: Acl): string {
  const { host, operation, patternType, permission, principal, resourceName, resourceType } = acl
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permission])
}

/** False for an ACL that the Kafka protocol cannot express. */
export function isKafkaAcl({ resourceType }: { readonly resourceType: string }): boolean {
  return Object.hasOwn(KAFKA_RESOURCE_TYPES, resourceType)
}

// ---- parsing ----------------------------------------------------------------------------------------------

type AclStrings = { readonly [Name in keyof Acl]: string }

/**
 * Selects ACLs. An undefined field matches any value. The pattern type MATCH selects all literal, prefixed and wildcard
 * ACLs that apply to the resource name.
 */
export type AclFilter = Partial<Omit<Acl, 'patternType'>> & { readonly patternType?: PatternType | 'MATCH' }

const NAME_BYTES_MAX = 1_024
const PRINCIPAL = /^[A-Za-z]+:./s

export function aclOf(given: AclStrings): Result<Acl> {
  const { host, principal, resourceName, resourceType } = given
  const problem =
    nameFault(given, RESOURCE_TYPES, 'resourceType') ??
    nameFault(given, PATTERN_TYPES, 'patternType') ??
    nameFault(given, OPERATIONS, 'operation') ??
    nameFault(given, PERMISSIONS, 'permission') ??
    (resourceType !== 'CLUSTER' || resourceName === CLUSTER_NAME
      ? undefined
      : `the name of the CLUSTER resource must be ${CLUSTER_NAME}`) ??
    (resourceName === '' || host === ''
      ? 'the resource name and host must not be empty; use * to match all'
      : undefined) ??
    (PRINCIPAL.test(principal)
      ? undefined
      : `invalid principal ${quoteValue(principal, 100)}: expected TYPE:NAME, such as User:alice`) ??
    [resourceName, principal, host].map(lengthFault).find((one) => one !== undefined)
  return problem === undefined ? { ok: true, value: { ...given } as Acl } : err('INVALID_REQUEST', problem)
}

/** Parses and validates an ACL filter. An empty field matches any value. */
export function aclFilterOf(given: AclStrings): Result<AclFilter> {
  const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== '')) as Partial<AclStrings>
  const problem =
    nameFault(set, RESOURCE_TYPES, 'resourceType') ??
    nameFault(set, { ...PATTERN_TYPES, MATCH: 2 }, 'patternType') ??
    nameFault(set, OPERATIONS, 'operation') ??
    nameFault(set, PERMISSIONS, 'permission')
  return problem === undefined ? { ok: true, value: set as AclFilter } : err('INVALID_REQUEST', problem)
}

function nameFault(
  given: Partial<AclStrings>,
  names: Readonly<Record<string, number>>,
  field: keyof Acl
): string | undefined {
  const value = given[field]
  return value === undefined || Object.hasOwn(names, value)
    ? undefined
    : `invalid ${field} ${quoteValue(value, 100)}: expected one of ${Object.keys(names).join(', ')}`
}

function lengthFault(name: string): string | undefined {
  const bytes = Buffer.byteLength(name)
  return bytes <= NAME_BYTES_MAX
    ? undefined
    : `a name in the ACL is ${bytes} bytes long, but the limit is ${NAME_BYTES_MAX}`
}

export function matchesAcl(filter: AclFilter, acl: Acl): boolean {
  const { host, operation, patternType, permission, principal, resourceName, resourceType } = filter
  const isSame =
    (principal ?? acl.principal) === acl.principal &&
    (host ?? acl.host) === acl.host &&
    (resourceType ?? acl.resourceType) === acl.resourceType &&
    (operation ?? acl.operation) === acl.operation &&
    (permission ?? acl.permission) === acl.permission
  if (!isSame) return false
  if (patternType !== 'MATCH') {
    return (
      (patternType === undefined || acl.patternType === patternType) &&
      (resourceName === undefined || acl.resourceName === resourceName)
    )
  }
  if (resourceName === undefined) return true
  return acl.patternType === 'PREFIXED'
    ? resourceName.startsWith(acl.resourceName)
    : acl.resourceName === resourceName || acl.resourceName === WILDCARD
}
