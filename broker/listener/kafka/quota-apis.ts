// Handlers for DescribeClientQuotas and AlterClientQuotas, which are forwarded to the active controller.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { alterClientQuotas, describeClientQuotas } from '../../../src/lib/kafka/messages/access-messages.ts'
import type { Received } from '../../../src/lib/kafka/schema.ts'
import { quotaEntityOf, quotaKeysFor } from '../../../src/lib/metadata/quota.ts'
import { resultOf, type AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { repeatedIn } from './distinct.ts'

type DescribedQuota = Awaited<ReturnType<AdminCalls['describeQuotas']>>['quotas'][number]
type WireQuotaFilter = Received<typeof describeClientQuotas.request>
type WireQuotaAlteration = Received<typeof alterClientQuotas.request>['entries'][number]

const TIMEOUT_MS = 10_000
/** The match types of a filter component. */
const EXACT = 0
const DEFAULT = 1
const ANY = 2
const REPEATED_ENTITY = fault(
  'INVALID_REQUEST',
  'the entity appears more than once in the request; only the first occurrence was processed'
)

export function quotaHandlers({ calls, random }: AdminDependencies): readonly ApiHandler[] {
  return [
    handler(describeClientQuotas, async (filter, { client }) => {
      const found = await resultOf(calls.describeQuotas({}, adminCaller(client, TIMEOUT_MS)))
      if (!found.ok) return { ...errorFields(found.fault), entries: null }
      const invalid = filterFault(filter)
      if (invalid !== undefined) return { ...errorFields(invalid), entries: null }
      return {
        errorCode: 0,
        errorMessage: null,
        entries: found.value.quotas
          .filter((quota) => matches(filter, quota))
          .map(({ entity, limits }) => ({
            entity: entity.map(({ name = null, type }) => ({ entityType: type, entityName: name })),
            values: limits
          }))
      }
    }),
    handler(alterClientQuotas, async ({ entries: given, validateOnly }, { client }) => {
      // Kafka treats an entity as a map, so if an entity type is repeated, the last name wins.
      const entries = given.map(({ entity, ops }) => ({
        ops,
        entity: [...new Map(entity.map((part) => [part.entityType, part])).values()]
      }))
      // As in Kafka, if an entity appears more than once, its first entry is applied but the response reports an error.
      const keys = entries.map(({ entity }) =>
        entity
          .map(({ entityName: name, entityType: type }) => `${type.length}:${type}${name?.length ?? -1}:${name ?? ''}`)
          .sort()
          .join()
      )
      const repeated = repeatedIn(keys)
      const unseen = new Set(keys)
      const firsts = entries.flatMap((entry, index) =>
        unseen.delete(keys[index]!) ? { ...entry, isRepeated: repeated.has(keys[index]!) } : []
      )
      const quotas = firsts.map(({ entity, ops }) => ({
        entity: entity.map(({ entityName, entityType }) =>
          entityName === null ? { type: entityType } : { type: entityType, name: entityName }
        ),
        set: ops.filter(({ remove }) => !remove).map(({ key, value }) => ({ key, value })),
        unset: removedKeys({ entity, ops })
      }))
      const altered = await resultOf(
        calls.alterQuotas({ quotas, validateOnly, requestId: random.id() }, adminCaller(client, TIMEOUT_MS))
      )
      if (!altered.ok) return { entries: given.map(({ entity }) => ({ ...errorFields(altered.fault), entity })) }
      return {
        entries: firsts.map(({ entity, isRepeated }, index) => ({
          ...errorFields(isRepeated ? REPEATED_ENTITY : altered.value.quotas[index]),
          entity
        }))
      }
    })
  ]
}

/**
 * Returns the keys to remove. As in Kafka, a key that is invalid for the entity is ignored. A repeated key is always
 * returned, so that validation can reject the duplicate.
 */
function removedKeys({ entity, ops }: WireQuotaAlteration): string[] {
  const valid = quotaKeysFor(entity.some(({ entityType }) => entityType === 'ip'))
  const repeated = repeatedIn(ops.map(({ key }) => key))
  return ops.filter(({ key, remove }) => remove && (valid.includes(key) || repeated.has(key))).map(({ key }) => key)
}

function filterFault({ components }: WireQuotaFilter): Fault | undefined {
  const types = new Set<string>()
  for (const { entityType, match, matchType } of components) {
    if (types.has(entityType)) return fault('INVALID_REQUEST', 'duplicate entity type in filter')
    types.add(entityType)
    if (!quotaEntityOf([{ type: entityType }]).ok) {
      return fault(
        entityType === '' ? 'INVALID_REQUEST' : 'UNSUPPORTED_VERSION',
        `unsupported entity type ${JSON.stringify(entityType.slice(0, 100))}: expected user, client-id or ip`
      )
    }
    if (matchType < EXACT || matchType > ANY) {
      return fault(
        'INVALID_REQUEST',
        `invalid match type: expected ${EXACT} (exact), ${DEFAULT} (default) or ${ANY} (any)`
      )
    }
    if ((matchType === EXACT) === (match === null)) {
      return fault(
        'INVALID_REQUEST',
        match === null ? 'an exact match requires an entity name' : 'only an exact match can have an entity name'
      )
    }
  }
  return types.has('ip') && types.size > 1
    ? fault('INVALID_REQUEST', 'a filter cannot combine the entity type "ip" with another entity type')
    : undefined
}

/** Returns true if the quota matches the filter. A `strict` filter excludes quotas with additional entity types. */
function matches({ components, strict }: WireQuotaFilter, { entity }: DescribedQuota): boolean {
  if (strict && entity.length !== components.length) return false
  return components.every(({ entityType, match, matchType }) => {
    const part = entity.find(({ type }) => type === entityType)
    if (part === undefined) return false
    const name = part.name ?? null
    return matchType === ANY || (matchType === DEFAULT ? name === null : name === match)
  })
}
