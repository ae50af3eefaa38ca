// An index of ACLs by resource. The cost of a lookup does not depend on the number of unrelated ACLs.

import { WILDCARD, type Acl, type ResourceType } from '../metadata/acl.ts'

const NONE: readonly Acl[] = []

export class AclIndex {
  readonly #literal = new Map<string, Acl[]>()
  readonly #prefixed = new Map<string, Acl[]>()
  /** The distinct lengths of all prefix patterns, in ascending order. */
  readonly #lengths: readonly number[]

  constructor(acls: Iterable<Acl>) {
    const lengths = new Set<number>()
    for (const acl of acls) {
      const isPrefix = acl.patternType === 'PREFIXED'
      if (isPrefix) lengths.add(acl.resourceName.length)
      const lists = isPrefix ? this.#prefixed : this.#literal
      const key = keyOf(acl.resourceType, acl.resourceName)
      const existing = lists.get(key)
      if (existing === undefined) lists.set(key, [acl])
      else existing.push(acl)
    }
    this.#lengths = [...lengths].sort((a, b) => a - b)
  }

  /** Returns the ACLs that match the resource by exact name, by wildcard or by prefix. */
  matching(type: ResourceType, name: string): readonly Acl[] {
    const matches = [
      ...(this.#literal.get(keyOf(type, name)) ?? NONE),
      ...(name === WILDCARD ? NONE : (this.#literal.get(keyOf(type, WILDCARD)) ?? NONE))
    ]
    for (const length of this.#lengths) {
      if (length > name.length) break
      matches.push(...(this.#prefixed.get(keyOf(type, name.slice(0, length))) ?? NONE))
    }
    return matches
  }
}

function keyOf(type: ResourceType, name: string): string {
  return `${type} ${name}`
}
