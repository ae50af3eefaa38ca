// Authorizes requests against the ACLs in the cluster metadata, using Kafka's rules. Super users are allowed
// everything. For other principals, a matching DENY takes precedence over any ALLOW, and the default is to deny.

import { fault, type ErrorName, type Fault } from '../base/error-code.ts'
import { getOrCreate, groupByKey } from '../base/maps.ts'
import { canonicalHost, principalText, type Principal } from '../base/principal.ts'
import { quoteValue } from '../base/secrets.ts'
import { StringMap } from '../base/string-map.ts'
import { CLUSTER_NAME, WILDCARD, OPERATIONS, type Acl, type Operation, type ResourceType } from '../metadata/acl.ts'
import { DEAD_JOBS_TOPIC, INTERNAL_TOPICS } from '../metadata/topic-name.ts'
import { AclIndex } from './acl-index.ts'
import { ACTIONS, type ActionName, type ProtectedResource } from './actions.ts'
import type { AuditedChange } from './audit.ts'

/** The maximum number of cached authorization decisions per principal. */
const CACHED_DECISIONS_MAX = 1_000
/** Longer names are not cached, because a client could fill the cache of each connection with 32 MB of them. */
const CACHED_NAME_LENGTH_MAX = 255

/** Maps an operation to the operations that imply it. For example, an ACL that allows READ also allows DESCRIBE. */
const IMPLIED_BY: Readonly<Partial<Record<Operation, readonly Operation[]>>> = {
  DESCRIBE: ['READ', 'WRITE', 'DELETE', 'ALTER'],
  DESCRIBE_CONFIGS: ['ALTER_CONFIGS']
}

const ERRORS = {
  TOPIC: 'TOPIC_AUTHORIZATION_FAILED',
  GROUP: 'GROUP_AUTHORIZATION_FAILED',
  CLUSTER: 'CLUSTER_AUTHORIZATION_FAILED',
  TRANSACTIONAL_ID: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  SUBJECT: 'SUBJECT_AUTHORIZATION_FAILED'
} as const satisfies Readonly<Record<ProtectedResource, ErrorName>>

const NOUNS: Readonly<Record<ProtectedResource, string>> = {
  TOPIC: 'topic',
  GROUP: 'group',
  CLUSTER: 'the cluster',
  TRANSACTIONAL_ID: 'transactional id',
  SUBJECT: 'subject'
}

/** The operations that can appear in the `authorized operations` field of a Kafka response, by resource type. */
export const REPORTED_OPERATIONS: Readonly<Record<ProtectedResource, readonly Operation[]>> = {
  TOPIC: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  GROUP: ['READ', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  CLUSTER: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'],
  SUBJECT: []
}

/**
 * The error returned while a starting node has not yet loaded users and ACLs. It is a retriable error rather than an
 * authorization error, which clients would treat as fatal.
 */
export const NO_METADATA = fault('LEADER_NOT_AVAILABLE', 'this node has no metadata yet', 'retry')

type Permission = readonly [action: ActionName, name: string]

export interface Access {
  /** False if authorization is disabled. */
  readonly isEnforced: boolean
  /**
   * Returns an error if `principal` is not authorized to perform `action`, and writes the denial to the audit log.
   * `name` is the resource name, or empty for the cluster. The result does not reveal whether the resource exists.
   */
  authorize(principal: Principal, action: ActionName, name?: string): Fault | undefined
  /** Like `authorize`, but does not write denials to the audit log. Use it to filter listings. */
  isAuthorized(principal: Principal, action: ActionName, name?: string): boolean
  /** Returns true if there is a name under which `principal` may create a topic. */
  canCreateSomeTopic(principal: Principal): boolean
  /** Returns true if any user, from any host, has the permission `granted` but not the permission `missing`. */
  isGrantedWithout(granted: Permission, missing: Permission): boolean
  /** Returns the authorized operations as a bit set, indexed by Kafka's operation codes. */
  authorizedOperations(principal: Principal, resource: ProtectedResource, name?: string): number
  /** Calls `changed` whenever the ACLs change. Returns a function that unsubscribes. */
  watch(changed: () => void): () => void
  /** Writes the outcome of an administrative change to the audit log. */
  audit(principal: Principal, change: AuditedChange): void
}

export interface AclDecision {
  readonly isAllowed: boolean
  /** The deciding ACL, or the reason for the decision if no ACL matched. */
  readonly by: Acl | 'super user' | 'no ACL allows it' | 'no ACL names the resource' | 'only super users'
}

export interface AuthorizerDependencies {
  acls(): ReadonlyMap<string, Acl>
  /** True if a user's topic is named DEAD_JOBS_TOPIC, so that only its ACLs protect it. */
  isDeadJobsNameTaken?(): boolean
  /** False until the node has loaded the cluster metadata. */
  hasMetadata(): boolean
  /** The super users, in the format of ACL principals (`User:name`). */
  readonly superUsers: ReadonlySet<string>
  /** If true, every operation is allowed on a resource that has no ACLs. */
  readonly allowsIfNoAclFound: boolean
  /** Called for each denied request. */
  onDenied(principal: Principal, operation: Operation, resource: string): void
  onChange(principal: Principal, change: AuditedChange): void
}

export class Authorizer implements Access {
  readonly isEnforced = true
  readonly #deps: AuthorizerDependencies
  readonly #watchers = new Set<() => void>()
  #acls: ReadonlyMap<string, Acl>
  #isDeadJobsNameTaken = false
  readonly #index = new AclIndex()
  #decisionCache = new WeakMap<Principal, Map<string, Fault | undefined>>()
  readonly #comparisonCache = new StringMap<boolean>()

  constructor(deps: AuthorizerDependencies) {
    this.#deps = deps
    this.#acls = deps.acls()
    this.#index.update([], this.#acls.values())
  }

  /** Reloads the ACLs if they have changed. Call this after every metadata update. */
  refresh(): void {
    const acls = this.#deps.acls()
    const isTaken = this.#deps.isDeadJobsNameTaken?.() === true
    if (acls === this.#acls && isTaken === this.#isDeadJobsNameTaken) return
    this.#isDeadJobsNameTaken = isTaken
    this.#index.update(this.#acls.values(), acls.values())
    this.#acls = acls
    this.#decisionCache = new WeakMap()
    this.#comparisonCache.clear()
    for (const changed of this.#watchers) changed()
  }

  watch(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => {
      this.#watchers.delete(changed)
    }
  }

  authorize(principal: Principal, action: ActionName, name = ''): Fault | undefined {
    const denial = this.#checkCached(principal, action, name)
    if (denial === undefined) return undefined
    if (!this.#deps.hasMetadata()) return NO_METADATA
    const { operation, resource } = ACTIONS[action]
    this.#deps.onDenied(principal, operation, resource === 'CLUSTER' ? resource : `${resource}:${name}`)
    return denial
  }

  isAuthorized(principal: Principal, action: ActionName, name = ''): boolean {
    return this.#checkCached(principal, action, name) === undefined
  }

  canCreateSomeTopic(principal: Principal): boolean {
    this.refresh()
    return this.decide(principal, 'CREATE', 'CLUSTER').isAllowed || this.#isAllowedOnSomeTopic(principal, 'CREATE')
  }

  isGrantedWithout(granted: Permission, missing: Permission): boolean {
    this.refresh()
    if (this.#comparisonCache.size >= CACHED_DECISIONS_MAX) this.#comparisonCache.clear()
    return getOrCreate(this.#comparisonCache, JSON.stringify([granted, missing]), () => {
      const acls = [granted, missing].flatMap(([action, name]) => this.#index.matching(ACTIONS[action].resource, name))
      return distinctUsers(acls).some(
        (user) => this.#check(user, ...granted) === undefined && this.#check(user, ...missing) !== undefined
      )
    })
  }

  audit(principal: Principal, change: AuditedChange): void {
    this.#deps.onChange(principal, change)
  }

  #checkCached(principal: Principal, action: ActionName, name: string): Fault | undefined {
    this.refresh()
    if (name.length > CACHED_NAME_LENGTH_MAX) return this.#check(principal, action, name)
    let decisions = this.#decisionCache.get(principal)
    if (decisions === undefined) this.#decisionCache.set(principal, (decisions = new StringMap<Fault | undefined>()))
    const key = `${action} ${name}`
    let denial = decisions.get(key)
    if (denial === undefined && !decisions.has(key)) {
      denial = this.#check(principal, action, name)
      if (decisions.size >= CACHED_DECISIONS_MAX) decisions.clear()
      decisions.set(key, denial)
    }
    return denial
  }

  #check(principal: Principal, action: ActionName, name: string): Fault | undefined {
    const { operation, resource } = ACTIONS[action]
    if (this.decide(principal, operation, resource, name).isAllowed) return undefined
    if (action === 'createTopic' && this.decide(principal, operation, 'CLUSTER').isAllowed) return undefined
    if (action === 'initProducerId' && this.#isAllowedOnSomeTopic(principal, 'WRITE')) return undefined
    const subject = `${principal.type.toLowerCase()} ${JSON.stringify(principal.name)}`
    const shown = resource === 'CLUSTER' ? '' : ` ${quoteValue(name, 249)}`
    return fault(
      ERRORS[resource],
      `${subject} is not authorized to ${operation} ${NOUNS[resource]}${shown}`,
      'an administrator can inspect the decision with `weir acl explain` and grant access with `weir acl add`'
    )
  }

  /** Evaluates the ACLs and returns the decision with its reason. Omit `name` for the cluster resource. */
  decide(principal: Principal, operation: Operation, type: ResourceType, name = ''): AclDecision {
    const principalName = principalText(principal)
    if (principal.type === 'Node' || this.#deps.superUsers.has(principalName))
      return { isAllowed: true, by: 'super user' }
    const isOrdinary = name === DEAD_JOBS_TOPIC && this.#isDeadJobsNameTaken
    if (type === 'TOPIC' && !isOrdinary && INTERNAL_TOPICS.get(name)?.superUserOperations?.includes(operation) === true)
      return { isAllowed: false, by: 'only super users' }
    const acls = this.#index.matching(type, nameOf(type, name))
    const by = findDecidingAcl(acls, principal, operation)
    if (by !== undefined) return { isAllowed: by.permission === 'ALLOW', by }
    return acls.length === 0
      ? { isAllowed: this.#deps.allowsIfNoAclFound, by: 'no ACL names the resource' }
      : { isAllowed: false, by: 'no ACL allows it' }
  }

  /** Returns true if `principal` may perform `operation` on at least one topic. The topic does not have to exist. */
  #isAllowedOnSomeTopic(principal: Principal, operation: Operation): boolean {
    if (this.#deps.allowsIfNoAclFound) return true
    const principalName = principalText(principal)
    for (const acl of this.#acls.values()) {
      if (
        acl.resourceType === 'TOPIC' &&
        acl.permission === 'ALLOW' &&
        matchesPrincipal(acl, principal, principalName) &&
        covers(acl, operation, []) &&
        this.decide(principal, operation, 'TOPIC', acl.resourceName).isAllowed
      )
        return true
    }
    return false
  }

  authorizedOperations(principal: Principal, resource: ProtectedResource, name = ''): number {
    this.refresh()
    return toBitSet(
      REPORTED_OPERATIONS[resource].filter((operation) => this.decide(principal, operation, resource, name).isAllowed)
    )
  }
}

/** Allows every request and writes no audit log. */
export const OPEN_ACCESS: Access = {
  isEnforced: false,
  authorize: () => undefined,
  isAuthorized: () => true,
  canCreateSomeTopic: () => true,
  isGrantedWithout: () => false,
  authorizedOperations: (_principal, resource) => toBitSet(REPORTED_OPERATIONS[resource]),
  watch: () => () => {
    /* The permissions never change. */
  },
  audit: () => {
    /* `createOpenAccess` overrides this method. */
  }
}

/** Returns the ACL that denies or else allows the operation, among the `acls` of one resource. */
export function findDecidingAcl(acls: readonly Acl[], principal: Principal, operation: Operation): Acl | undefined {
  const principalName = principalText(principal)
  const matching = acls.filter((acl) => matchesPrincipal(acl, principal, principalName))
  return (
    matching.find((acl) => acl.permission === 'DENY' && covers(acl, operation, [])) ??
    matching.find((acl) => acl.permission === 'ALLOW' && covers(acl, operation, IMPLIED_BY[operation] ?? []))
  )
}

/** Returns one principal for each user and host that `acls` tell apart. A wildcard stands for all that they do not name. */
function distinctUsers(acls: readonly Acl[]): readonly Principal[] {
  const prefix = 'User:'
  const byPrincipal = groupByKey(acls, ({ principal }) => principal)
  const hostsOf = (principal: string) => (byPrincipal.get(principal) ?? []).map(({ host }) => canonicalHost(host))
  return [prefix + WILDCARD, ...byPrincipal.keys()]
    .filter((principal) => principal.startsWith(prefix))
    .flatMap((principal) => {
      const hosts = new Set([WILDCARD, ...hostsOf(principal), ...hostsOf(prefix + WILDCARD)])
      return [...hosts].map((host) => ({ type: 'User', name: principal.slice(prefix.length), host }))
    })
}

function nameOf(type: ResourceType, name: string): string {
  return type === 'CLUSTER' ? CLUSTER_NAME : name
}

function matchesPrincipal(acl: Acl, { host, type }: Principal, principal: string): boolean {
  return (
    (acl.principal === principal || acl.principal === `${type}:${WILDCARD}`) &&
    (acl.host === WILDCARD || canonicalHost(acl.host) === host)
  )
}

function covers({ operation }: Acl, requested: Operation, impliedBy: readonly Operation[]): boolean {
  return operation === 'ALL' || operation === requested || impliedBy.includes(operation)
}

function toBitSet(operations: readonly Operation[]): number {
  return operations.reduce((set, operation) => set | (1 << OPERATIONS[operation]), 0)
}
