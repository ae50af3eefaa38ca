// Reads the ACLs of a source.

import { ErrorCode, errorName, weirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeAcls } from '../../../../src/lib/kafka/messages/access-messages.ts'
import {
  aclOf,
  KAFKA_RESOURCE_TYPES,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  type Acl
} from '../../../../src/lib/metadata/acl.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { askSeveral, type SamplingPorts } from './several-brokers.ts'

const ANY = 1
const ON_SUBJECTS = {
  resourceType: 'SUBJECT',
  resourceName: '',
  patternType: '',
  principal: '',
  host: '',
  operation: '',
  permission: ''
}

/** An ACL of the source. It may have values that this cluster does not know. */
export type SourceAcl = { readonly [Field in keyof Acl]: string }

export interface SourceAcls {
  readonly acls: readonly SourceAcl[]
  /** True if the source is a Weir cluster that also reports its ACLs on subjects. */
  readonly isWeir: boolean
}

/**
 * Resolves with the ALLOWs that several brokers all have, and the DENYs that any of them has, so that a stale broker
 * cannot undo a revocation. Resolves with undefined if the source has no authorizer. Rejects with a WeirError.
 */
export async function readAcls(ports: SamplingPorts, source: KafkaSource): Promise<SourceAcls | undefined> {
  const { brokers } = await source.metadata([])
  const views = (await askSeveral(ports, brokers, (id) => readAclsAt(source, id))).filter((acls) => acls !== undefined)
  if (views.length === 0) return undefined
  const agreed = [...groupByKey(views.flat(), (acl) => JSON.stringify(acl)).values()]
    .filter((same) => same.length >= views.length || same[0]!.permission !== 'ALLOW')
    .map((same) => same[0]!)
  if (!(await source.isWeir())) return { acls: agreed, isWeir: false }
  // Kafka's protocol cannot express these. The source's active controller responds, so they are current.
  const { acls } = await source.call('any', methods.admin.describeAcls, { filter: ON_SUBJECTS })
  return { acls: [...agreed, ...acls], isWeir: true }
}

async function readAclsAt(source: KafkaSource, brokerId: number): Promise<readonly SourceAcl[] | undefined> {
  const { errorCode, resources } = await source.send(brokerId, describeAcls, {
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY
  })
  if (errorCode === ErrorCode.SECURITY_DISABLED) return undefined
  if (errorCode !== 0) {
    const name = errorName(errorCode)
    throw weirError(name, `cannot read the source's ACLs: ${name}`, 'the mirror needs DESCRIBE on that cluster')
  }
  return resources.flatMap(({ acls, patternType, resourceName, resourceType }) =>
    acls.map(({ host, operation, permissionType, principal }) => ({
      resourceType: nameOf(KAFKA_RESOURCE_TYPES, resourceType),
      resourceName,
      patternType: nameOf(PATTERN_TYPES, patternType),
      principal,
      host,
      operation: nameOf(OPERATIONS, operation),
      permission: nameOf(PERMISSIONS, permissionType)
    }))
  )
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(codes).find((name) => codes[name] === code) ?? `UNKNOWN_${code}`
}

/** False for an ACL that only the source's authorizer understands. */
export function isSupported(acl: SourceAcl): acl is Acl {
  return aclOf(acl).ok && acl.principal.startsWith('User:') && !acl.host.includes('/')
}
