// Quotas as Kafka has them: limits of users, of client ids, of both together, and of addresses.

import { refuse, type Result } from '../base/error-code.ts'

/** Each part is a name, null for the default of all names without a limit of their own, or missing. */
export interface QuotaEntity {
  readonly user?: string | null
  readonly clientId?: string | null
  readonly ip?: string | null
}

export type QuotaEntityKey = string

/** Equal for equal entities only. */
export function quotaKey({ clientId, ip, user }: QuotaEntity): QuotaEntityKey {
  return JSON.stringify({ user, clientId, ip })
}

/** The reverse of `quotaKey`. */
export function quotaEntity(key: QuotaEntityKey): QuotaEntity {
  return JSON.parse(key) as QuotaEntity
}

/** Kafka's names. Limits of addresses have no other, and others not this one. */
export const QUOTA_KEYS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate'
] as const
export const IP_QUOTA_KEY = 'connection_creation_rate'

export function quotaKeysFor(isAddress: boolean): readonly string[] {
  return isAddress ? [IP_QUOTA_KEY] : QUOTA_KEYS
}

/** Kafka's name of each part. */
const PARTS = { user: 'user', 'client-id': 'clientId', ip: 'ip' } as const
const NAME_BYTES_MAX = 255

export interface QuotaPart {
  readonly type: string
  readonly name?: string | null | undefined
}

export function quotaEntityOf(parts: readonly QuotaPart[]): Result<QuotaEntity> {
  const entity: { -readonly [Name in keyof QuotaEntity]: QuotaEntity[Name] } = {}
  for (const { name = null, type } of parts) {
    const part = Object.hasOwn(PARTS, type) ? PARTS[type as keyof typeof PARTS] : undefined
    if (part === undefined || part in entity) {
      return refuse(
        'INVALID_REQUEST',
        `a quota is for ${Object.keys(PARTS).join(', ')}, each at most once, not for ` +
          JSON.stringify(type.slice(0, 100))
      )
    }
    if (name !== null && (name === '' || Buffer.byteLength(name) > NAME_BYTES_MAX)) {
      return refuse('INVALID_REQUEST', `a name in a quota has 1 to ${NAME_BYTES_MAX} bytes`)
    }
    entity[part] = name
  }
  if (parts.length === 0 || (parts.length > 1 && 'ip' in entity)) {
    return refuse('INVALID_REQUEST', 'a quota is for a user, a client id, both together, or an address')
  }
  return { ok: true, value: entity }
}

export function quotaParts(entity: QuotaEntity): readonly { readonly type: string; readonly name: string | null }[] {
  return Object.entries(PARTS).flatMap(([type, part]) => {
    const name = entity[part]
    return name === undefined ? [] : [{ type, name }]
  })
}
