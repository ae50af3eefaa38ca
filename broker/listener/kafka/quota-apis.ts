// DescribeClientQuotas and AlterClientQuotas, forwarded to the active controller.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import { alterClientQuotas, describeClientQuotas } from '../../../src/kafka/messages/access-messages.ts'
import type { Received } from '../../../src/kafka/schema.ts'
import { quotaEntityOf, quotaKeysFor } from '../../../src/metadata/quota.ts'
import type { AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, resultOf, type AdminDependencies } from './admin-requests.ts'
import { handler, type Handler } from './dispatch.ts'
import { repeatedIn } from './distinct.ts'

type Quota = Awaited<ReturnType<AdminCalls['describeQuotas']>>['quotas'][number]
type Filter = Received<typeof describeClientQuotas.request>
type Alteration = Received<typeof alterClientQuotas.request>['entries'][number]

const TIMEOUT_MS = 10_000
/** How a filter matches the name of a part. */
const EXACT = 0
const DEFAULT = 1
const ANY = 2
const REPEATED_ENTITY = fault('INVALID_REQUEST', 'the entity is named twice: all but its first entry were ignored')

export function quotaHandlers({ calls, random }: AdminDependencies): readonly Handler[] {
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
      // Kafka reads an entity as a map, in which the last name of a type counts.
      const entries = given.map(({ entity, ops }) => ({
        ops,
        entity: [...new Map(entity.map((part) => [part.entityType, part])).values()]
      }))
      // As in Kafka, only the first entry of an entity is applied, and a repeat is reported in its place.
      const keys = entries.map(({ entity }) =>
        entity
          .map((part) => JSON.stringify(part))
          .sort()
          .join()
      )
      const [repeated, unseen] = [repeatedIn(keys), new Set(keys)]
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

/** Kafka ignores the removal of a key that the entity cannot have, unless the entry names it twice. */
function removedKeys({ entity, ops }: Alteration): string[] {
  const valid = quotaKeysFor(entity.some(({ entityType }) => entityType === 'ip'))
  const repeated = repeatedIn(ops.map(({ key }) => key))
  return ops.filter(({ key, remove }) => remove && (valid.includes(key) || repeated.has(key))).map(({ key }) => key)
}

function filterFault({ components }: Filter): Fault | undefined {
  const types = new Set<string>()
  for (const { entityType, match, matchType } of components) {
    if (types.has(entityType)) return fault('INVALID_REQUEST', 'the filter names an entity type twice')
    types.add(entityType)
    if (!quotaEntityOf([{ type: entityType }]).ok) {
      return fault(
        entityType === '' ? 'INVALID_REQUEST' : 'UNSUPPORTED_VERSION',
        `entity type ${JSON.stringify(entityType.slice(0, 100))}: there are user, client-id and ip`
      )
    }
    if (matchType < EXACT || matchType > ANY) {
      return fault('INVALID_REQUEST', `match type: there are ${EXACT} (exact), ${DEFAULT} (default) and ${ANY} (any)`)
    }
    if ((matchType === EXACT) === (match === null)) {
      return fault('INVALID_REQUEST', 'an exact match needs a name, and the other match types must have none')
    }
  }
  return types.has('ip') && types.size > 1
    ? fault('INVALID_REQUEST', 'the filter combines ip with another entity type')
    : undefined
}

/** `strict`: the quota has no other parts than those of the filter. */
function matches({ components, strict }: Filter, { entity }: Quota): boolean {
  if (strict && entity.length !== components.length) return false
  return components.every(({ entityType, match, matchType }) => {
    const part = entity.find(({ type }) => type === entityType)
    if (part === undefined) return false
    const name = part.name ?? null
    return matchType === ANY || (matchType === DEFAULT ? name === null : name === match)
  })
}
