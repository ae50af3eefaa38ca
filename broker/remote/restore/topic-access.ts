// Keeps the records of a restored topic under the ACLs of the original.

import type { Access } from '../../../src/access/authorizer.ts'
import { throwIf, weirError } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { aclKey, matchesAcl, WILDCARD, type Acl } from '../../../src/metadata/acl.ts'
import type { MetadataImage, TopicImage } from '../../../src/metadata/image.ts'
import type { BackupProblem } from '../../../src/rpc/messages.ts'

export interface TopicCopy {
  /** The metadata now, and at the restore point. */
  readonly image: MetadataImage
  readonly old: MetadataImage
  readonly original: Pick<TopicImage, 'id' | 'name'>
  readonly newName: string
}

/** Returns the ACLs to create with the topic. Throws a WeirError if the restore would let `principal` expose records. */
export function planAccess(
  access: Pick<Access, 'authorize' | 'isAuthorized'>,
  principal: Principal,
  { image, newName, old, original }: TopicCopy
): { readonly acls: readonly Acl[]; readonly warnings: readonly BackupProblem[] } {
  const exists = image.topics.has(original.id)
  // As in an undelete, a producer's permission to create topics must not bring back what an operator has deleted.
  if (!exists) throwIf(access.authorize(principal, 'deleteTopic', original.name))
  // ACLs are often removed with their topic, or granted to the next owner of the name.
  const needed = new Map(aclsAs(exists ? image : old, original.name, newName))
  const current = aclsAs(image, original.name, newName)
  // Choosing an early point must not escape a later denial.
  for (const [key, acl] of current) if (acl.permission === 'DENY') needed.set(key, acl)
  const present = aclsAs(image, newName, newName)
  const acls = [...needed].flatMap(([key, acl]) => (present.has(key) ? [] : acl))
  const others = [...present.keys()].filter((key) => !needed.has(key)).length
  if (acls.length + others === 0) return { acls, warnings: [] }
  if (!access.isAuthorized(principal, 'alterCluster')) {
    throw weirError(
      'CLUSTER_AUTHORIZATION_FAILED',
      `the ACLs of the name ${newName} differ from those of the original topic, so a restore could expose its records`,
      'a user with ALTER permission on the cluster can restore it'
    )
  }
  const readers = [...needed.values(), ...current.values()].filter(allowsReading)
  const added = [...present.values()].find((acl) => allowsReading(acl) && !readers.some((one) => includes(one, acl)))
  if (added !== undefined) {
    throw weirError(
      'POLICY_VIOLATION',
      `${added.principal} may read the name ${newName}, but no ACL of the original topic allows that`,
      'choose another name with --as, or allow it for the original first'
    )
  }
  const message =
    `topic ${newName} gets the ACLs that the original ${exists ? 'has' : 'had at the restore point'} ` +
    `(added: ${acls.length}, others that already apply to the name: ${others})`
  return { acls, warnings: [{ code: 'acls', message, topic: newName }] }
}

function allowsReading({ operation, permission }: Acl): boolean {
  return permission === 'ALLOW' && (operation === 'READ' || operation === 'ALL')
}

/** True if `wide` applies to every user and host that `narrow` applies to. */
function includes(wide: Acl, narrow: Acl): boolean {
  return [narrow.principal, `User:${WILDCARD}`].includes(wide.principal) && [narrow.host, WILDCARD].includes(wide.host)
}

/** Returns the ACLs that apply to `name` as literal ACLs of `newName`, keyed by `aclKey`. */
function aclsAs({ acls }: MetadataImage, name: string, newName: string): ReadonlyMap<string, Acl> {
  const filter = { resourceType: 'TOPIC', resourceName: name, patternType: 'MATCH' } as const
  const renamed = [...acls.values()]
    .filter((acl) => matchesAcl(filter, acl))
    .map((acl): Acl => ({ ...acl, resourceName: newName, patternType: 'LITERAL' }))
  return new Map(renamed.map((acl) => [aclKey(acl), acl]))
}
