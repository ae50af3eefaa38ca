// The commands that create and delete ACLs.

import { err, fault, type Fault } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import { aclKey, isKafkaAcl, matchesAcl, type Acl, type AclFilter } from '../../src/lib/metadata/acl.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

const ACLS_MAX = 100_000
/** The maximum number of times that one command compares a filter with an ACL. */
const COMPARISONS_MAX = 10_000_000

export interface CreateAcls {
  readonly kind: 'createAcls'
  readonly acls: readonly Acl[]
  readonly isForMirror?: true
}
export interface DeleteAcls {
  readonly kind: 'deleteAcls'
  readonly filters: readonly AclFilter[]
  /** Keeps the ACLs that Kafka clients cannot see. */
  readonly kafkaOnly?: boolean
}

/** Creates ACLs. The reply has one item per ACL: null on success, or the error. */
export function createAcls(
  image: MetadataImage,
  { acls, isForMirror }: CreateAcls
): CommandResult<readonly (Fault | null)[]> {
  const added = new Map<string, Acl>()
  /** The record is repeated for an ACL that a mirror has copied, so that it stays when the source revokes it. */
  const claimed = new Map<string, Acl>()
  const unsupported = checkFeatureLevel(image, FEATURE_LEVELS.subjectAcls, 'an ACL on a subject')
  const reply = acls.map((acl) => {
    if (acl.resourceType === 'SUBJECT' && unsupported !== undefined) return unsupported
    const key = aclKey(acl)
    if (isForMirror !== true && supports(image, 'allAcls') && isCopied(image, key)) claimed.set(key, acl)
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
    [...added.values(), ...claimed.values()].map((acl): MetadataRecord => ({ kind: 'acl', ...acl }))
  )
}

function isCopied({ mirrors, orphanedAcls }: MetadataImage, key: string): boolean {
  return orphanedAcls?.has(key) === true || [...mirrors.values()].some(({ copiedAcls }) => copiedAcls.has(key))
}

/** Deletes the ACLs that match any filter. The reply lists the deleted ACLs for each filter. */
export function deleteAcls(
  image: MetadataImage,
  { filters, kafkaOnly = false }: DeleteAcls
): CommandResult<readonly (readonly Acl[])[]> {
  const all = [...image.acls.values()].filter((acl) => !kafkaOnly || isKafkaAcl(acl))
  const byName = new StringMap(filters.map(({ resourceName = '' }) => [resourceName, new Array<Acl>()]))
  const byPrincipal = new StringMap(filters.map(({ principal = '' }) => [principal, new Array<Acl>()]))
  for (const acl of all) {
    byName.get(acl.resourceName)?.push(acl)
    byPrincipal.get(acl.principal)?.push(acl)
  }
  const candidates = filters.map(({ patternType, principal, resourceName }) => {
    if (resourceName !== undefined && patternType !== 'MATCH') return byName.get(resourceName)!
    return principal === undefined ? all : byPrincipal.get(principal)!
  })
  const comparisons = candidates.reduce((sum, { length }) => sum + length, 0)
  if (comparisons > COMPARISONS_MAX) {
    return err(
      'INVALID_REQUEST',
      `the filters need ${comparisons} comparisons with ACLs, the limit is ${COMPARISONS_MAX}`,
      'send fewer filters, or name a resource or principal in each'
    )
  }
  const deleted = new Set<Acl>()
  const reply = filters.map((filter, index) => {
    const removed = candidates[index]!.filter((acl) => matchesAcl(filter, acl) && !deleted.has(acl))
    for (const acl of removed) deleted.add(acl)
    return removed
  })
  return accept(
    reply,
    reply.flat().map((acl): MetadataRecord => ({ kind: 'removeAcl', ...acl }))
  )
}
