// Keeps the records of a restored topic under the ACLs of the original.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { throwIf, weirError } from '../../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../../src/lib/base/principal.ts'
import { aclKey, matchesAcl, WILDCARD, type Acl } from '../../../../src/lib/metadata/acl.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import type { BackupProblem } from '../../../../src/lib/rpc/messages.ts'

/** No ACL and no entry of super.users can name this user. */
const STRANGER: Principal = { type: 'User', name: '' }

export interface TopicCopy {
  /** The metadata now, and at the restore point. */
  readonly image: MetadataImage
  readonly old: MetadataImage
  readonly original: Pick<TopicImage, 'id' | 'name'>
  readonly newName: string
}

/** Returns the ACLs to create with the topic. Throws a WeirError if the restore would let `principal` expose records. */
export function planAccess(
  access: Pick<Access, 'authorize' | 'isAuthorized' | 'isEnforced'>,
  principal: Principal,
  { image, newName, old, original }: TopicCopy
): { readonly acls: readonly Acl[]; readonly warnings: readonly BackupProblem[] } {
  const exists = image.topics.has(original.id)
  // As in an undelete, a producer's permission to create topics must not bring back what an operator has deleted.
  if (!exists) throwIf(access.authorize(principal, 'deleteTopic', original.name))
  const current = aclsAs(image, original.name, newName)
  const earlier = exists ? current : aclsAs(old, original.name, newName)
  // A grant must exist at both times, because it may have been revoked, or be meant for the next owner of the name.
  const needed = new Map(
    [...earlier, ...current].filter(([key, acl]) => acl.permission === 'DENY' || (earlier.has(key) && current.has(key)))
  )
  const present = aclsAs(image, newName, newName)
  const losesAll = needed.size + present.size === 0 && earlier.size + current.size > 0
  if (losesAll && access.isEnforced && access.isAuthorized(STRANGER, 'restoreTopic', newName)) {
    throw weirError(
      'POLICY_VIOLATION',
      `topic ${newName} would have no ACLs, so allow.everyone.if.no.acl.found=true would let every user read it`,
      `add an ACL for the name ${newName} first`
    )
  }
  const revoked = [...earlier.keys()].filter((key) => !needed.has(key)).length
  const acls = [...needed].flatMap(([key, acl]) => (present.has(key) ? [] : acl))
  const others = [...present.keys()].filter((key) => !needed.has(key)).length
  if (acls.length + others + revoked === 0) return { acls, warnings: [] }
  if (!access.isAuthorized(principal, 'alterCluster')) {
    throw weirError(
      'CLUSTER_AUTHORIZATION_FAILED',
      `the ACLs of the name ${newName} differ from those of the original topic, so a restore could expose its records`,
      'a user with ALTER permission on the cluster can restore it'
    )
  }
  const readers = [...current.values()].filter(allowsReading)
  const added = [...present.values()].find((acl) => allowsReading(acl) && !readers.some((one) => includes(one, acl)))
  if (added !== undefined) {
    throw weirError(
      'POLICY_VIOLATION',
      `${added.principal} may read the name ${newName}, but no ACL of the original topic allows that`,
      'choose another name with --as, or allow it for the original first'
    )
  }
  const message =
    `topic ${newName} gets the ACLs that the original ${exists ? 'has' : 'had at the restore point, except revoked ones'} ` +
    `(added: ${acls.length}, revoked: ${revoked}, others that already apply to the name: ${others})`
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
