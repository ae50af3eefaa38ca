// Kafka-compatible quota entities. A quota applies to a user, a client id, a combination of both, or an IP address.

import { err, type Result } from '../base/error-code.ts'

/** The subject of a quota. Each field is a name, null for the default entity, or absent if it does not apply. */
export interface QuotaEntity {
  readonly user?: string | null
  readonly clientId?: string | null
  readonly ip?: string | null
}

export type QuotaEntityKey = string

/** Returns a string that uniquely identifies an entity, for use as a map key. */
export function quotaKey({ clientId, ip, user }: QuotaEntity): QuotaEntityKey {
  return JSON.stringify({ user, clientId, ip })
}

/** Parses a key that `quotaKey` returned. */
export function quotaEntity(key: QuotaEntityKey): QuotaEntity {
  return JSON.parse(key) as QuotaEntity
}

/** Kafka's names of the quotas for users and client ids. IP addresses support only IP_QUOTA_KEY. */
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

/** Maps Kafka's entity type names to the fields of QuotaEntity. */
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
      return err(
        'INVALID_REQUEST',
        `quota entity type ${JSON.stringify(type.slice(0, 100))} is unknown or repeated: ` +
          `the valid types are ${Object.keys(PARTS).join(', ')}, and each may appear only once`
      )
    }
    if (name !== null && (name === '' || Buffer.byteLength(name) > NAME_BYTES_MAX)) {
      return err('INVALID_REQUEST', `a quota entity name must be 1 to ${NAME_BYTES_MAX} bytes long`)
    }
    entity[part] = name
  }
  if (parts.length === 0 || (parts.length > 1 && 'ip' in entity)) {
    return err(
      'INVALID_REQUEST',
      'a quota entity must have one of these combinations of types: user; client-id; user and client-id; ip'
    )
  }
  return { ok: true, value: entity }
}

export function quotaParts(entity: QuotaEntity): readonly { readonly type: string; readonly name: string | null }[] {
  return Object.entries(PARTS).flatMap(([type, part]) => {
    const name = entity[part]
    return name === undefined ? [] : [{ type, name }]
  })
}
