// The admin operations for ACLs and quotas.

import type { Method } from '../../ports.ts'
import { methods } from '../../rpc/protos.ts'
import { errorOf } from '../../rpc/status-codec.ts'
import type {
  AccessAdmin,
  AccessAnswer,
  AccessQuestion,
  Acl,
  AclFilter,
  NewAcl,
  Quota,
  QuotaEntity
} from './access-types.ts'

const EVERYTHING: Acl = {
  resourceType: '',
  resourceName: '',
  patternType: '',
  principal: '',
  host: '',
  operation: '',
  permission: ''
}
const BY_DEFAULT = { patternType: 'LITERAL', host: '*', permission: 'ALLOW' }
/** Maps the fields of `QuotaEntity` to the entity types used on the wire. */
const PARTS = { user: 'user', clientId: 'client-id', ip: 'ip' } as const

export interface Calls {
  call<Req, Res>(method: Method<Req, Res>, request: Req): Promise<Res>
  /** Like `call`, but adds a request id so that the cluster applies the change only once despite retries. */
  change<Req extends { readonly requestId: string }, Res>(
    method: Method<Req, Res>,
    request: Omit<Req, 'requestId'>
  ): Promise<Res>
}

export class WeirAccessAdmin implements AccessAdmin {
  readonly #calls: Calls

  constructor(calls: Calls) {
    this.#calls = calls
  }

  async listAcls(filter: AclFilter = {}): Promise<readonly Acl[]> {
    return (await this.#calls.call(methods.admin.describeAcls, { filter: { ...EVERYTHING, ...filter } })).acls
  }

  async addAcls(acls: readonly NewAcl[]): Promise<void> {
    const added = await this.#calls.change(methods.admin.createAcls, {
      acls: acls.map((acl) => ({ ...BY_DEFAULT, ...acl }))
    })
    throwFirst(added.acls)
  }

  async removeAcls(filter: AclFilter): Promise<readonly Acl[]> {
    const { filters } = await this.#calls.change(methods.admin.deleteAcls, {
      filters: [{ ...EVERYTHING, ...filter }]
    })
    throwFirst(filters.map(({ status }) => status))
    return filters.flatMap(({ acls }) => acls)
  }

  async explainAccess({ host = '', ...question }: AccessQuestion): Promise<AccessAnswer> {
    const { acl, allowed, reason } = await this.#calls.call(methods.admin.explainAccess, { ...question, host })
    return { allowed, reason, acl: acl ?? undefined }
  }

  async listQuotas(): Promise<readonly Quota[]> {
    const { quotas } = await this.#calls.call(methods.admin.describeQuotas, {})
    return quotas.map(({ entity, limits }) => ({
      entity: Object.fromEntries(
        entity.map(({ name, type }) => [
          Object.entries(PARTS).find(([, wire]) => wire === type)?.[0] ?? type,
          name ?? null
        ])
      ),
      limits: Object.fromEntries(limits.map(({ key, value }) => [key, value]))
    }))
  }

  async setQuota(entity: QuotaEntity, limits: Readonly<Record<string, number | null>>): Promise<void> {
    const parts = Object.entries(PARTS).flatMap(([part, type]) => {
      const name = entity[part as keyof QuotaEntity]
      return name === undefined ? [] : [name === null ? { type } : { type, name }]
    })
    const altered = await this.#calls.change(methods.admin.alterQuotas, {
      validateOnly: false,
      quotas: [
        {
          entity: parts,
          set: Object.entries(limits).flatMap(([key, value]) => (value === null ? [] : [{ key, value }])),
          unset: Object.keys(limits).filter((key) => limits[key] === null)
        }
      ]
    })
    throwFirst(altered.quotas)
  }
}

function throwFirst(statuses: readonly Parameters<typeof errorOf>[0][]): void {
  const error = statuses.map(errorOf).find((one) => one !== undefined)
  if (error !== undefined) throw error
}
