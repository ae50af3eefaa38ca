// The Admin RPCs for ACLs and quotas.

import { LIST_ITEMS_MAX } from '../../src/lib/access/audit.ts'
import type { Authorizer, AclDecision } from '../../src/lib/access/authorizer.ts'
import { valueOf, weirError } from '../../src/lib/base/error-code.ts'
import { canonicalHost } from '../../src/lib/base/principal.ts'
import {
  aclFilterOf,
  aclKey,
  aclOf,
  matchesAcl,
  type Operation,
  type ResourceType
} from '../../src/lib/metadata/acl.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { checkItemCount } from '../../src/lib/metadata/item-limit.ts'
import { quotaEntity, quotaEntityOf, quotaParts } from '../../src/lib/metadata/quota.ts'
import type { Handler } from '../../src/lib/ports.ts'
import type { Acl as WireAcl } from '../../src/lib/rpc/messages.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import { withAudit, type ResourceChange } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'

const MATCH_ALL: WireAcl = {
  resourceType: '',
  resourceName: '',
  patternType: '',
  principal: '',
  host: '',
  operation: '',
  permission: ''
}

export interface AccessServiceDependencies {
  readonly controller: ActiveController
  readonly forwarder: Forwarder
  /** Undefined if authorization is disabled. */
  readonly authorizer: Authorizer | undefined
}

export const CREATE_ACLS = withAudit(methods.admin.createAcls, ({ acls }, response, { image }) =>
  acls.flatMap((acl, index) => (exists(acl, image) ? [] : [aclChange(acl, response?.acls[index], { acls: [acl] })]))
)

export const DELETE_ACLS = withAudit(methods.admin.deleteAcls, ({ filters }, response) =>
  filters.flatMap((filter, index) => {
    const result = response?.filters[index]
    return result?.status?.code === 0
      ? result.acls.map((acl) => aclChange(acl, result.status, { filters: [filter] }))
      : [aclChange(filter, result?.status, { filters: [filter] })]
  })
)

export const ALTER_QUOTAS = withAudit(methods.admin.alterQuotas, ({ quotas }, response) =>
  quotas.map(({ entity, ...request }, index) => ({
    original: { quotas: [quotas[index]] },
    resource: `QUOTA:${entity
      .slice(0, LIST_ITEMS_MAX)
      .map(({ name, type }) => `${type}=${name ?? '*'}`)
      .join()}`,
    request,
    status: response?.quotas[index]
  }))
)

export function accessService(deps: AccessServiceDependencies): readonly Handler[] {
  const { controller, forwarder } = deps
  return [
    forwarder.idempotent(CREATE_ACLS, async ({ acls, requestId }, _caller, origin) => {
      requireAuthorizer(deps, acls)
      const read = acls.map(aclOf)
      const created = await controller.submit(
        {
          kind: 'createAcls',
          acls: read.flatMap((acl) => (acl.ok ? acl.value : []))
        },
        requestId,
        origin
      )
      let next = 0
      return { acls: read.map((acl) => statusOf(acl.ok ? (created[next++] ?? undefined) : acl.fault)) }
    }),
    forwarder.idempotent(DELETE_ACLS, async ({ filters, kafkaOnly, requestId }, _caller, origin) => {
      requireAuthorizer(deps, filters)
      const read = filters.map(aclFilterOf)
      const deleted = await controller.submit(
        {
          kind: 'deleteAcls',
          ...(kafkaOnly === true && { kafkaOnly }),
          filters: read.flatMap((filter) => (filter.ok ? filter.value : []))
        },
        requestId,
        origin
      )
      let next = 0
      return {
        filters: read.map((filter) =>
          filter.ok
            ? { status: statusOf(undefined), acls: deleted[next++]! }
            : { status: statusOf(filter.fault), acls: [] }
        )
      }
    }),
    forwarder.active(methods.admin.describeAcls, async ({ filter }) => {
      requireAuthorizer(deps, [])
      const aclFilter = valueOf(aclFilterOf(filter ?? MATCH_ALL))
      const { acls } = await controller.read()
      return { acls: [...acls.values()].filter((acl) => matchesAcl(aclFilter, acl)) }
    }),
    forwarder.active(methods.admin.explainAccess, async (request) => {
      const authorizer = requireAuthorizer(deps, [])
      const { host, operation, principal, resourceName, resourceType } = request
      // Validate the request's fields with the same rules that apply to a new ACL.
      valueOf(
        aclOf({
          resourceType,
          resourceName,
          principal,
          operation,
          host: '*',
          patternType: 'LITERAL',
          permission: 'ALLOW'
        })
      )
      await controller.read()
      authorizer.refresh()
      const colon = principal.indexOf(':')
      const subject = { type: principal.slice(0, colon), name: principal.slice(colon + 1), host: canonicalHost(host) }
      const { by, isAllowed } = authorizer.decide(
        subject,
        operation as Operation,
        resourceType as ResourceType,
        resourceName
      )
      return { allowed: isAllowed, reason: reasonOf(by), acl: typeof by === 'string' ? null : by }
    }),
    forwarder.idempotent(ALTER_QUOTAS, async ({ quotas, requestId, validateOnly }, _caller, origin) => {
      checkItemCount(quotas)
      const read = quotas.map(({ entity, set, unset }) => {
        const found = quotaEntityOf(entity)
        return found.ok ? { ok: true as const, value: { entity: found.value, set, unset } } : found
      })
      const altered = await controller.submit(
        {
          kind: 'alterQuotas',
          validateOnly,
          quotas: read.flatMap((one) => (one.ok ? one.value : []))
        },
        requestId,
        origin
      )
      let next = 0
      return { quotas: read.map((one) => statusOf(one.ok ? (altered[next++] ?? undefined) : one.fault)) }
    }),
    forwarder.active(methods.admin.describeQuotas, async () => {
      const { quotas } = await controller.read()
      return {
        quotas: [...quotas].map(([key, limits]) => ({
          entity: quotaParts(quotaEntity(key)).map(({ name, type }) => (name === null ? { type } : { type, name })),
          limits: [...limits].map(([limit, value]) => ({ key: limit, value: Number(value) }))
        }))
      }
    })
  ]
}

/**
 * Returns the authorizer. Throws if authorization is disabled, because ACLs that are stored but not enforced would give
 * a false sense of security.
 */
function requireAuthorizer({ authorizer }: AccessServiceDependencies, items: readonly unknown[]): Authorizer {
  checkItemCount(items)
  if (authorizer !== undefined) return authorizer
  throw weirError(
    'SECURITY_DISABLED',
    'ACLs are not enforced because authorization is disabled',
    'set super.users on every node'
  )
}

function reasonOf(by: AclDecision['by']): string {
  return typeof by === 'string' ? by : 'an ACL'
}

function aclChange(
  { resourceName, resourceType, ...request }: WireAcl,
  status: ResourceChange['status'],
  original: object
): ResourceChange {
  return { resource: `${resourceType}:${resourceName}`, request, original, status }
}

function exists(acl: WireAcl, { acls }: MetadataImage): boolean {
  const parsed = aclOf(acl)
  return parsed.ok && acls.has(aclKey(parsed.value))
}
