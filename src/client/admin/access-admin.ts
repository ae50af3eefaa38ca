// The admin operations for ACLs and quotas.

import { valueOf } from '../../lib/base/error-code.ts'
import { aclOf } from '../../lib/metadata/acl.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { Acl, QuotaEntity } from './access-types.ts'
import { call, mutate, throwIfFailed, type AdminPart } from './admin-caller.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

const MATCH_ALL: Acl = {
  resourceType: '',
  resourceName: '',
  patternType: '',
  principal: '',
  host: '',
  operation: '',
  permission: ''
}
const ACL_DEFAULTS = { patternType: 'LITERAL', host: '*', permission: 'ALLOW' }
/** Maps the fields of `QuotaEntity` to the entity types used on the wire. */
const QUOTA_ENTITY_TYPES = { user: 'user', clientId: 'client-id', ip: 'ip' } as const

export function accessAdmin(cluster: ClusterClient) {
  return {
    async listAcls(filter = {}) {
      return (await call(cluster, methods.admin.describeAcls, { filter: { ...MATCH_ALL, ...filter } })).acls
    },

    async addAcls(acls) {
      // The cluster accepts or rejects each ACL separately, which could add an ALLOW without its mistyped DENY.
      const added = await mutate(cluster, methods.admin.createAcls, {
        acls: acls.map((acl) => validAcl({ ...ACL_DEFAULTS, ...acl }))
      })
      for (const status of added.acls) throwIfFailed(status)
    },

    async removeAcls(filter) {
      const { filters } = await mutate(cluster, methods.admin.deleteAcls, {
        filters: [{ ...MATCH_ALL, ...filter }]
      })
      for (const { status } of filters) throwIfFailed(status)
      return filters.flatMap(({ acls }) => acls)
    },

    async explainAccess({ host = '', ...question }) {
      const { acl, allowed, reason } = await call(cluster, methods.admin.explainAccess, { ...question, host })
      return { allowed, reason, acl: acl ?? undefined }
    },

    async listQuotas() {
      const { quotas } = await call(cluster, methods.admin.describeQuotas, {})
      return quotas.map(({ entity, limits }) => ({
        entity: Object.fromEntries(
          entity.map(({ name, type }) => [
            Object.entries(QUOTA_ENTITY_TYPES).find(([, wire]) => wire === type)?.[0] ?? type,
            name ?? null
          ])
        ),
        limits: Object.fromEntries(limits.map(({ key, value }) => [key, value]))
      }))
    },

    async setQuota(entity, limits) {
      const parts = Object.entries(QUOTA_ENTITY_TYPES).flatMap(([part, type]) => {
        const name = entity[part as keyof QuotaEntity]
        return name === undefined ? [] : [name === null ? { type } : { type, name }]
      })
      const altered = await mutate(cluster, methods.admin.alterQuotas, {
        validateOnly: false,
        quotas: [
          {
            entity: parts,
            set: Object.entries(limits).flatMap(([key, value]) => (value === null ? [] : [{ key, value }])),
            unset: Object.keys(limits).filter((key) => limits[key] === null)
          }
        ]
      })
      for (const status of altered.quotas) throwIfFailed(status)
    }
  } satisfies AdminPart
}

/** Throws the error with which the cluster would reject `acl`. A missing field is empty on the wire. */
function validAcl(acl: Partial<Record<keyof Acl, string | number>>): Acl {
  const fields = (Object.keys(MATCH_ALL) as (keyof Acl)[]).map((key) => [key, String(acl[key] ?? '')] as const)
  return valueOf(aclOf({ ...MATCH_ALL, ...Object.fromEntries(fields) }))
}
