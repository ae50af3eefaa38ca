// Authorizes requests against the ACLs in the cluster metadata, using Kafka's rules. Super users are allowed
// everything. For other principals, a matching DENY takes precedence over any ALLOW, and the default is to deny.

import { fault, type ErrorName, type Fault } from '../base/error-code.ts'
import { canonicalHost, principalText, type Principal } from '../base/principal.ts'
import { StringMap } from '../base/string-map.ts'
import { CLUSTER_NAME, WILDCARD, OPERATIONS, type Acl, type Operation, type ResourceType } from '../metadata/acl.ts'
import { AclIndex } from './acl-index.ts'
import { ACTIONS, type ActionName, type Guarded } from './actions.ts'
import type { Change } from './audit.ts'

/** The maximum number of cached authorization decisions per principal. */
const REMEMBERED_MAX = 1_000

/** Maps an operation to the operations that imply it. For example, an ACL that allows READ also allows DESCRIBE. */
const IMPLIED_BY: Readonly<Partial<Record<Operation, readonly Operation[]>>> = {
  DESCRIBE: ['READ', 'WRITE', 'DELETE', 'ALTER'],
  DESCRIBE_CONFIGS: ['ALTER_CONFIGS']
}

const ERRORS = {
  TOPIC: 'TOPIC_AUTHORIZATION_FAILED',
  GROUP: 'GROUP_AUTHORIZATION_FAILED',
  CLUSTER: 'CLUSTER_AUTHORIZATION_FAILED',
  TRANSACTIONAL_ID: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
} as const satisfies Readonly<Record<Guarded, ErrorName>>

const NOUNS: Readonly<Record<Guarded, string>> = {
  TOPIC: 'topic',
  GROUP: 'group',
  CLUSTER: 'the cluster',
  TRANSACTIONAL_ID: 'transactional id'
}

/** The operations that can appear in the `authorized operations` field of a Kafka response, by resource type. */
const TOLD: Readonly<Record<Guarded, readonly Operation[]>> = {
  TOPIC: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  GROUP: ['READ', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  CLUSTER: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE']
}

/**
 * The retriable error returned while a starting node has not yet loaded users and ACLs. Clients would treat an
 * authorization error as fatal.
 */
export const NO_METADATA = fault('LEADER_NOT_AVAILABLE', 'this node has no metadata yet', 'retry')

export interface Access {
  /** False if authorization is disabled. */
  readonly isEnforced: boolean
  /**
   * Returns an error if `principal` is not authorized to perform `action`, and writes the denial to the audit log.
   * `name` is the resource name, or empty for the cluster. The result does not reveal whether the resource exists.
   */
  fault(who: Principal, action: ActionName, name?: string): Fault | undefined
  /** Like `authorize`, but does not write denials to the audit log. Use it to filter listings. */
  may(who: Principal, action: ActionName, name?: string): boolean
  /** Returns the authorized operations as a bit set, indexed by Kafka's operation codes. */
  operations(who: Principal, resource: Guarded, name?: string): number
  /** Calls `changed` whenever the ACLs change. Returns a function that unsubscribes. */
  watch(changed: () => void): () => void
  /** Writes the outcome of an administrative change to the audit log. */
  audit(who: Principal, change: Change): void
}

export interface Decision {
  readonly isAllowed: boolean
  /** The deciding ACL, or the reason for the decision if no ACL matched. */
  readonly by: Acl | 'super user' | 'no ACL allows it' | 'no ACL names the resource'
}

export interface AuthorizerDependencies {
  acls(): ReadonlyMap<string, Acl>
  /** False until the node has loaded the cluster metadata. */
  hasMetadata(): boolean
  /** The super users, in the format of ACL principals (`User:name`). */
  readonly superUsers: ReadonlySet<string>
  /** If true, every operation is allowed on a resource that has no ACLs. */
  readonly allowsUnnamed: boolean
  /** Called for each denied request. */
  onRefused(who: Principal, operation: Operation, resource: string): void
  onChange(who: Principal, change: Change): void
}

export class Authorizer implements Access {
  readonly isEnforced = true
  readonly #deps: AuthorizerDependencies
  readonly #watchers = new Set<() => void>()
  #acls: ReadonlyMap<string, Acl>
  #index: AclIndex
  #remembered = new WeakMap<Principal, Map<string, Fault | undefined>>()

  constructor(deps: AuthorizerDependencies) {
    this.#deps = deps
    this.#acls = deps.acls()
    this.#index = new AclIndex(this.#acls.values())
  }

  /** Reloads the ACLs if they have changed. Call this after every metadata update. */
  refresh(): void {
    const acls = this.#deps.acls()
    if (acls === this.#acls) return
    this.#acls = acls
    this.#index = new AclIndex(acls.values())
    this.#remembered = new WeakMap()
    for (const changed of this.#watchers) changed()
  }

  watch(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => {
      this.#watchers.delete(changed)
    }
  }

  fault(who: Principal, action: ActionName, name = ''): Fault | undefined {
    const found = this.#remember(who, action, name)
    if (found === undefined) return undefined
    if (!this.#deps.hasMetadata()) return NO_METADATA
    const { operation, resource } = ACTIONS[action]
    this.#deps.onRefused(who, operation, resource === 'CLUSTER' ? resource : `${resource}:${name}`)
    return found
  }

  may(who: Principal, action: ActionName, name = ''): boolean {
    return this.#remember(who, action, name) === undefined
  }

  audit(who: Principal, change: Change): void {
    this.#deps.onChange(who, change)
  }

  #remember(who: Principal, action: ActionName, name: string): Fault | undefined {
    this.refresh()
    let remembered = this.#remembered.get(who)
    if (remembered === undefined) this.#remembered.set(who, (remembered = new StringMap<Fault | undefined>()))
    const key = `${action} ${name}`
    let found = remembered.get(key)
    if (found === undefined && !remembered.has(key)) {
      found = this.#check(who, action, name)
      if (remembered.size >= REMEMBERED_MAX) remembered.clear()
      remembered.set(key, found)
    }
    return found
  }

  #check(who: Principal, action: ActionName, name: string): Fault | undefined {
    const { operation, resource } = ACTIONS[action]
    if (this.decide(who, operation, resource, name).isAllowed) return undefined
    if (action === 'createTopic' && this.decide(who, operation, 'CLUSTER').isAllowed) return undefined
    if (action === 'initProducerId' && this.#mayWriteAnywhere(who)) return undefined
    const shown = resource === 'CLUSTER' ? '' : ` ${JSON.stringify(name.slice(0, 249))}`
    return fault(
      ERRORS[resource],
      `${who.type.toLowerCase()} ${JSON.stringify(who.name)} is not authorized to ${operation} ${NOUNS[resource]}${shown}`,
      'an administrator can inspect the decision with `weir acl explain` and grant access with `weir acl add`'
    )
  }

  /** Evaluates the ACLs and returns the decision with its reason. Omit `name` for the cluster resource. */
  decide(who: Principal, operation: Operation, type: ResourceType, name = ''): Decision {
    const principalName = principalText(who)
    if (who.type === 'Node' || this.#deps.superUsers.has(principalName)) return { isAllowed: true, by: 'super user' }
    const acls = this.#index.about(type, nameOf(type, name))
    const own = acls.filter((acl) => isAbout(acl, who, principalName))
    const denied = own.find((acl) => acl.permission === 'DENY' && covers(acl, operation, []))
    if (denied !== undefined) return { isAllowed: false, by: denied }
    const allowed = own.find((acl) => acl.permission === 'ALLOW' && covers(acl, operation, IMPLIED_BY[operation] ?? []))
    if (allowed !== undefined) return { isAllowed: true, by: allowed }
    return acls.length === 0
      ? { isAllowed: this.#deps.allowsUnnamed, by: 'no ACL names the resource' }
      : { isAllowed: false, by: 'no ACL allows it' }
  }

  /**
   * Returns true if `principal` is authorized to write to at least one topic name, even if that topic does not exist.
   */
  #mayWriteAnywhere(who: Principal): boolean {
    if (this.#deps.allowsUnnamed) return true
    const principalName = principalText(who)
    for (const acl of this.#acls.values()) {
      if (
        acl.resourceType === 'TOPIC' &&
        acl.permission === 'ALLOW' &&
        isAbout(acl, who, principalName) &&
        covers(acl, 'WRITE', []) &&
        this.decide(who, 'WRITE', 'TOPIC', acl.resourceName).isAllowed
      )
        return true
    }
    return false
  }

  operations(who: Principal, resource: Guarded, name = ''): number {
    this.refresh()
    return bits(TOLD[resource].filter((operation) => this.decide(who, operation, resource, name).isAllowed))
  }
}

/** Allows every request and writes no audit log. */
export const OPEN_ACCESS: Access = {
  isEnforced: false,
  fault: () => undefined,
  may: () => true,
  operations: (_who, resource) => bits(TOLD[resource]),
  watch: () => () => {
    /* The permissions never change. */
  },
  audit: () => {
    /* `createOpenAccess` overrides this method. */
  }
}

function nameOf(type: ResourceType, name: string): string {
  return type === 'CLUSTER' ? CLUSTER_NAME : name
}

function isAbout(acl: Acl, { host, type }: Principal, principal: string): boolean {
  return (
    (acl.principal === principal || acl.principal === `${type}:${WILDCARD}`) &&
    (acl.host === WILDCARD || canonicalHost(acl.host) === host)
  )
}

function covers({ operation }: Acl, wanted: Operation, impliedBy: readonly Operation[]): boolean {
  return operation === 'ALL' || operation === wanted || impliedBy.includes(operation)
}

function bits(operations: readonly Operation[]): number {
  return operations.reduce((set, operation) => set | (1 << OPERATIONS[operation]), 0)
}
