// Limits a regex subscription to the topics that its member may describe.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { ConsumerState } from './consumer-state.ts'
import type { ConsumerMemberRecord } from '../group-records.ts'

const NO_TOPICS: readonly string[] = []

export class RegexPermissions {
  readonly #access: Access
  readonly #image: () => MetadataImage
  #acls: MetadataImage['acls'] | undefined
  /**
   * A cache of the permitted topics, keyed by the list of matching topics and then by `subscriberKey`. The cache is
   * discarded when the ACLs change.
   */
  #permitted = new WeakMap<readonly string[], Map<string, readonly string[]>>()

  constructor(access: Access, image: () => MetadataImage) {
    this.#access = access
    this.#image = image
  }

  /** Returns the principal to store with a member that subscribes by regex, or undefined if ACLs are not enforced. */
  subscriberOf(principal: Principal): Principal | undefined {
    return this.#access.isEnforced ? principal : undefined
  }

  /**
   * Returns the topics that match the member's regex, limited to those that the member's principal may describe. If the
   * member was stored without a principal, all matching topics are returned. The member's next heartbeat sets the
   * principal before another assignment is sent.
   */
  topicsOf({ expressions }: ConsumerState, member: ConsumerMemberRecord): readonly string[] {
    const { regexSubscriber: principal, subscribedTopicRegex: regex } = member
    const matching = (regex === null ? undefined : expressions.get(regex)?.topics) ?? NO_TOPICS
    if (principal === undefined || matching.length === 0) return matching
    const { acls } = this.#image()
    if (acls !== this.#acls) this.#permitted = new WeakMap()
    this.#acls = acls
    let bySubscriber = this.#permitted.get(matching)
    if (bySubscriber === undefined) this.#permitted.set(matching, (bySubscriber = new Map<string, readonly string[]>()))
    return getOrCreate(bySubscriber, subscriberKey(member), () =>
      matching.filter((topic) => this.#access.isAuthorized(principal, 'describeTopic', topic))
    )
  }
}

/** Returns a key that is equal for members whose regex subscriptions are subject to the same ACLs. */
export function subscriberKey({ regexSubscriber: principal }: ConsumerMemberRecord): string {
  return principal === undefined ? '' : JSON.stringify([principal.type, principal.name, principal.host])
}
