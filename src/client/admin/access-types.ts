// Permissions and quotas, as the SDK shows them.

/** Names as in Kafka: TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID; LITERAL, PREFIXED; READ, WRITE, …; ALLOW, DENY. */
export interface Acl {
  readonly resourceType: string
  /** `*` = all of this type; `kafka-cluster` for CLUSTER. */
  readonly resourceName: string
  /** PREFIXED: for all names that begin so. */
  readonly patternType: string
  /** `User:alice`, or `User:*` for everybody. */
  readonly principal: string
  /** Address from which it holds; `*` = everywhere. */
  readonly host: string
  readonly operation: string
  readonly permission: string
}

/** Default: LITERAL, from everywhere, ALLOW. */
export type NewAcl = Pick<Acl, 'resourceType' | 'resourceName' | 'principal' | 'operation'> & Partial<Acl>

/** What is left out matches everything. With patternType MATCH: all that concern the name. */
export type AclFilter = Partial<Acl>

export interface AccessQuestion {
  readonly principal: string
  readonly operation: string
  readonly resourceType: string
  readonly resourceName: string
  /** Default: an address that no ACL names. */
  readonly host?: string
}

export interface AccessAnswer {
  readonly allowed: boolean
  /** `an ACL`, `super user`, or why there is none. */
  readonly reason: string
  /** The one that decides. */
  readonly acl: Acl | undefined
}

/** Null: all names without a limit of their own. All parts that are given count together. */
export interface QuotaEntity {
  readonly user?: string | null
  readonly clientId?: string | null
  readonly ip?: string | null
}

export interface Quota {
  readonly entity: QuotaEntity
  /** By Kafka's names: producer_byte_rate, consumer_byte_rate, request_percentage, … */
  readonly limits: Readonly<Record<string, number>>
}

export interface AccessAdmin {
  /** Default: all. */
  listAcls(filter?: AclFilter): Promise<readonly Acl[]>
  /** One that exists already is no error. */
  addAcls(acls: readonly NewAcl[]): Promise<void>
  /** Removes all that match, and returns them. */
  removeAcls(filter: AclFilter): Promise<readonly Acl[]>
  /** Whether somebody may do something, and what decides it. */
  explainAccess(question: AccessQuestion): Promise<AccessAnswer>
  listQuotas(): Promise<readonly Quota[]>
  /** Null removes a limit. */
  setQuota(entity: QuotaEntity, limits: Readonly<Record<string, number | null>>): Promise<void>
}
