// The command that sets quotas for users, client ids and IP addresses.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { quotaKey, quotaKeysFor, type QuotaEntity } from '../../src/lib/metadata/quota.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

const ENTITIES_MAX = 10_000

export interface QuotaAlteration {
  readonly entity: QuotaEntity
  readonly set: readonly { readonly key: string; readonly value: number }[]
  readonly unset: readonly string[]
}

export interface AlterQuotas {
  readonly kind: 'alterQuotas'
  readonly quotas: readonly QuotaAlteration[]
  readonly validateOnly: boolean
}

/** Alters quotas. The reply has one item per entity: null on success, or an error if the entity was left unchanged. */
export function alterQuotas(
  image: MetadataImage,
  { quotas, validateOnly }: AlterQuotas
): CommandResult<readonly (Fault | null)[]> {
  const records: MetadataRecord[] = []
  const reply = quotas.map((alteration) => {
    const problem = alterationFault(image, alteration)
    if (problem !== undefined) return problem
    const entity = quotaKey(alteration.entity)
    const known = image.quotas.get(entity)
    for (const key of alteration.unset) {
      if (known?.has(key) === true) records.push({ kind: 'quota', entity, key, value: null })
    }
    for (const { key, value } of alteration.set) records.push({ kind: 'quota', entity, key, value: String(value) })
    return null
  })
  return accept(reply, validateOnly ? [] : records)
}

function alterationFault(image: MetadataImage, { entity, set, unset }: QuotaAlteration): Fault | undefined {
  const keys = quotaKeysFor('ip' in entity)
  const named = [...set.map(({ key }) => key), ...unset]
  const unknown = named.find((key) => !keys.includes(key))
  if (unknown !== undefined) {
    return fault(
      'INVALID_REQUEST',
      `invalid quota ${unknown.slice(0, 100)} for this entity: expected one of ${keys.join(', ')}`
    )
  }
  if (new Set(named).size < named.length)
    return fault('INVALID_REQUEST', 'a quota key appears more than once for the same entity')
  const invalid = set.find(({ value }) => !(value > 0) || value > Number.MAX_SAFE_INTEGER)
  if (invalid !== undefined)
    return fault(
      'INVALID_REQUEST',
      `invalid quota ${invalid.key}=${invalid.value}: expected a positive number below 2^53`
    )
  return set.length > 0 && !image.quotas.has(quotaKey(entity)) && image.quotas.size >= ENTITIES_MAX
    ? fault('POLICY_VIOLATION', `the cluster has reached the limit of ${ENTITIES_MAX} quota entities`)
    : undefined
}
