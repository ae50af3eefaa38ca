// Handlers for CreateAcls, DescribeAcls and DeleteAcls. They convert between Kafka's numeric codes and Weir's enum
// names, and forward the request to the active controller. ACLs on subjects are neither listed nor deleted.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { createAcls, deleteAcls, describeAcls } from '../../../src/lib/kafka/messages/access-messages.ts'
import type { Received } from '../../../src/lib/kafka/schema.ts'
import {
  isKafkaAcl,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  KAFKA_RESOURCE_TYPES,
  type Operation,
  type PatternType,
  type Permission
} from '../../../src/lib/metadata/acl.ts'
import { resultOf, type AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler } from './dispatch.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'

type WireAcl = Awaited<ReturnType<AdminCalls['describeAcls']>>['acls'][number]
type WireAclFilter = Received<typeof describeAcls.request>

const TIMEOUT_MS = 10_000
/** The code that matches any value in a filter. */
const ANY = 1
/**
 * A filter value that matches nothing, sent to the controller in place of an empty string. In Kafka only null is a
 * wildcard, but the controller treats the empty string as a wildcard.
 */
const MATCH_NOTHING = '\0'
const PATTERN_FILTERS = { ...PATTERN_TYPES, MATCH: 2 }

export function aclHandlers({ calls, random }: AdminDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(describeAcls, async (request, { client }, mapPaced) => {
      const described = await resultOf(
        calls.describeAcls({ filter: filterOf(request) }, adminCaller(client, TIMEOUT_MS))
      )
      return described.ok
        ? {
            errorCode: 0,
            errorMessage: null,
            resources: await byResource(described.value.acls.filter(isKafkaAcl), mapPaced)
          }
        : { ...errorFields(described.fault), resources: [] }
    }),
    handler(createAcls, async ({ creations }, { client }) => {
      const acls = creations.map((one) => ({
        resourceType: nameOf(KAFKA_RESOURCE_TYPES, one.resourceType),
        resourceName: one.resourceName,
        patternType: nameOf(PATTERN_TYPES, one.resourcePatternType),
        principal: one.principal,
        host: one.host,
        operation: nameOf(OPERATIONS, one.operation),
        permission: nameOf(PERMISSIONS, one.permissionType)
      }))
      const created = await resultOf(
        calls.createAcls({ acls, requestId: random.id() }, adminCaller(client, TIMEOUT_MS))
      )
      return { results: acls.map((_acl, index) => errorFields(created.ok ? created.value.acls[index] : created.fault)) }
    }),
    handler(deleteAcls, async ({ filters }, { client }) => {
      const deleted = await resultOf(
        calls.deleteAcls(
          { filters: filters.map(filterOf), kafkaOnly: true, requestId: random.id() },
          adminCaller(client, TIMEOUT_MS)
        )
      )
      return {
        filterResults: filters.map((_filter, index) => {
          const result = deleted.ok ? deleted.value.filters[index] : undefined
          const error = deleted.ok ? result?.status : deleted.fault
          return {
            ...errorFields(error),
            matchingAcls: (result?.acls ?? []).map((acl) => ({
              errorCode: 0,
              errorMessage: null,
              ...resourceOf(acl),
              ...entryOf(acl)
            }))
          }
        })
      }
    })
  ]
}

/** Returns the name of a numeric code. An unknown code is returned as a string, which the controller rejects. */
function nameOf(names: Readonly<Record<string, number>>, number: number): string {
  return Object.keys(names).find((name) => names[name] === number) ?? String(number)
}

function filterOf(filter: WireAclFilter): WireAcl {
  const named = (names: Readonly<Record<string, number>>, number: number) =>
    number === ANY ? '' : nameOf(names, number)
  const text = (given: string | null) => (given === '' ? MATCH_NOTHING : (given ?? ''))
  return {
    resourceType: named(KAFKA_RESOURCE_TYPES, filter.resourceTypeFilter),
    resourceName: text(filter.resourceNameFilter),
    patternType: named(PATTERN_FILTERS, filter.patternTypeFilter),
    principal: text(filter.principalFilter),
    host: text(filter.hostFilter),
    operation: named(OPERATIONS, filter.operation),
    permission: named(PERMISSIONS, filter.permissionType)
  }
}

function resourceOf({ patternType, resourceName, resourceType }: WireAcl) {
  return {
    resourceType: KAFKA_RESOURCE_TYPES[resourceType as keyof typeof KAFKA_RESOURCE_TYPES],
    resourceName,
    patternType: PATTERN_TYPES[patternType as PatternType]
  }
}

function entryOf({ host, operation, permission, principal }: WireAcl) {
  return {
    principal,
    host,
    operation: OPERATIONS[operation as Operation],
    permissionType: PERMISSIONS[permission as Permission]
  }
}

async function byResource(acls: readonly WireAcl[], mapPaced: MapPaced) {
  const resources = new Map<string, WireAcl[]>()
  await mapPaced(acls, (acl) => {
    const key = JSON.stringify(resourceOf(acl))
    getOrCreate(resources, key, () => []).push(acl)
  })
  return mapPaced(resources.values(), (of) => ({ ...resourceOf(of[0]!), acls: of.map(entryOf) }))
}
