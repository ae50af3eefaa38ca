// The commands that create and delete ACLs.

import { fault, type Fault } from '../../src/base/error-code.ts'
import { getOrCreate } from '../../src/base/maps.ts'
import { aclKey, matchesAcl, type Acl, type AclFilter } from '../../src/metadata/acl.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

const ACLS_MAX = 10_000

export interface CreateAcls {
  readonly kind: 'createAcls'
  readonly acls: readonly Acl[]
}
export interface DeleteAcls {
  readonly kind: 'deleteAcls'
  readonly filters: readonly AclFilter[]
}

/** Creates ACLs. The reply has one item per ACL: null on success, or the error. */
export function createAcls(image: MetadataImage, { acls }: CreateAcls): CommandResult<readonly (Fault | null)[]> {
  const added = new Map<string, Acl>()
  const reply = acls.map((acl) => {
    const key = aclKey(acl)
    if (image.acls.has(key) || added.has(key)) return null
    if (image.acls.size + added.size >= ACLS_MAX) {
      return fault(
        'POLICY_VIOLATION',
        `the cluster has reached the limit of ${ACLS_MAX} ACLs`,
        'use wildcard or prefixed ACLs to cover many resources at once'
      )
    }
    added.set(key, acl)
    return null
  })
  return accept(
    reply,
    [...added.values()].map((acl): MetadataRecord => ({ kind: 'acl', ...acl }))
  )
}

/** Deletes the ACLs that match any filter. The reply lists the deleted ACLs for each filter. */
export function deleteAcls(image: MetadataImage, { filters }: DeleteAcls): CommandResult<readonly (readonly Acl[])[]> {
  const all = [...image.acls.values()]
  const [byName, byPrincipal] = [new Map<string, Acl[]>(), new Map<string, Acl[]>()]
  for (const acl of all) {
    getOrCreate(byName, acl.resourceName, () => []).push(acl)
    getOrCreate(byPrincipal, acl.principal, () => []).push(acl)
  }
  const deleted = new Set<Acl>()
  const reply = filters.map((filter) => {
    const { patternType, principal, resourceName } = filter
    const candidates =
      resourceName !== undefined && patternType !== 'MATCH'
        ? byName.get(resourceName)
        : principal !== undefined
          ? byPrincipal.get(principal)
          : all
    const removed = candidates?.filter((acl) => matchesAcl(filter, acl) && !deleted.has(acl)) ?? []
    for (const acl of removed) deleted.add(acl)
    return removed
  })
  return accept(
    reply,
    reply.flat().map((acl): MetadataRecord => ({ kind: 'removeAcl', ...acl }))
  )
}
