// The public types of the SDK for ACLs and quotas.

/** An access control list (ACL) entry. The values are the same as in Kafka. */
export interface Acl {
  /** The resource type, such as `TOPIC`, `GROUP`, `CLUSTER`, `TRANSACTIONAL_ID` or `SUBJECT`. */
  readonly resourceType: string
  /** The resource name, or `*` for all resources of the type. The cluster's resource name is `kafka-cluster`. */
  readonly resourceName: string
  /** `LITERAL` matches the exact name. `PREFIXED` matches every name that starts with `resourceName`. */
  readonly patternType: string
  /** The principal, such as `User:alice`, or `User:*` for all users. */
  readonly principal: string
  /** The client IP address to which the ACL applies, or `*` for all addresses. */
  readonly host: string
  /** The operation, such as `READ`, `WRITE`, `CREATE`, `DESCRIBE` or `ALL`. */
  readonly operation: string
  /** The permission type: `ALLOW` or `DENY`. */
  readonly permission: string
}

/** An ACL to create. `patternType` defaults to `LITERAL`, `host` to `*` and `permission` to `ALLOW`. */
export type NewAcl = Pick<Acl, 'resourceType' | 'resourceName' | 'principal' | 'operation'> & Partial<Acl>

/**
 * Selects ACLs. An omitted field matches any value. If `patternType` is `MATCH`, the filter selects every ACL that
 * applies to `resourceName`, including wildcard and prefixed ACLs.
 */
export type AclFilter = Partial<Acl>

/** The operation to evaluate with `explainAccess`. */
export interface AccessQuestion {
  readonly principal: string
  readonly operation: string
  readonly resourceType: string
  readonly resourceName: string
  /** The client IP address. If omitted, only ACLs that apply to all addresses match. */
  readonly host?: string
}

/** The authorization decision returned by `explainAccess`. */
export interface AccessAnswer {
  readonly allowed: boolean
  /** The reason for the decision: `an ACL`, `super user`, or an explanation of why no ACL applies. */
  readonly reason: string
  /** The ACL that determined the decision, if any. */
  readonly acl: Acl | undefined
}

/**
 * The clients to which a quota applies. A client must match every field that is set. A null field selects the default
 * quota. For example, `user: null` applies to each user that has no quota of its own.
 */
export interface QuotaEntity {
  readonly user?: string | null
  readonly clientId?: string | null
  readonly ip?: string | null
}

export interface Quota {
  readonly entity: QuotaEntity
  /**
   * The limits, keyed by Kafka quota name, such as `producer_byte_rate`, `consumer_byte_rate` or `request_percentage`.
   */
  readonly limits: Readonly<Record<string, number>>
}

/** The admin methods for ACLs and quotas. */
export interface AccessAdmin {
  /** Lists the ACLs that match `filter`, or all ACLs by default. */
  listAcls(filter?: AclFilter): Promise<readonly Acl[]>
  /** Creates ACLs. Creating an ACL that already exists has no effect. */
  addAcls(acls: readonly NewAcl[]): Promise<void>
  /** Deletes all ACLs that match `filter` and resolves with the deleted ACLs. */
  removeAcls(filter: AclFilter): Promise<readonly Acl[]>
  /** Returns whether a principal is authorized for an operation on a resource, and why. */
  explainAccess(question: AccessQuestion): Promise<AccessAnswer>
  /** Lists all quotas. */
  listQuotas(): Promise<readonly Quota[]>
  /** Sets the given limits of an entity. A null value removes the limit. */
  setQuota(entity: QuotaEntity, limits: Readonly<Record<string, number | null>>): Promise<void>
}
