// An index of ACLs by resource. The cost of a lookup does not depend on the number of unrelated ACLs.

import { getOrCreate } from '../base/maps.ts'
import { WILDCARD, type Acl, type ResourceType } from '../metadata/acl.ts'

const NONE: readonly Acl[] = []

export class AclIndex {
  readonly #literal = new Map<string, Acl[]>()
  readonly #prefixed = new Map<string, Acl[]>()
  /** The distinct lengths of all current and former prefix patterns, in ascending order. */
  #lengths: readonly number[] = []

  /**
   * Replaces the indexed ACLs, `before`, with `after`. A metadata update keeps the remaining ACLs in order and appends
   * the new ones, so only the changed ACLs need to be indexed.
   */
  update(before: Iterable<Acl>, after: Iterable<Acl>): void {
    const next = [...after]
    const removed = new Set<Acl>()
    let kept = 0
    for (const acl of before) {
      if (acl === next[kept]) kept++
      else removed.add(acl)
    }
    for (const acl of removed) {
      const lists = this.#listsOf(acl)
      const key = keyOf(acl.resourceType, acl.resourceName)
      // Deleting from `removed` ensures that each list is filtered only once.
      const remaining = lists.get(key)!.filter((other) => !removed.delete(other))
      if (remaining.length === 0) lists.delete(key)
      else lists.set(key, remaining)
    }
    const lengths = new Set(this.#lengths)
    for (const acl of next.slice(kept)) {
      if (acl.patternType === 'PREFIXED') lengths.add(acl.resourceName.length)
      getOrCreate(this.#listsOf(acl), keyOf(acl.resourceType, acl.resourceName), () => []).push(acl)
    }
    this.#lengths = [...lengths].sort((a, b) => a - b)
  }

  #listsOf({ patternType }: Acl): Map<string, Acl[]> {
    return patternType === 'PREFIXED' ? this.#prefixed : this.#literal
  }

  /** Returns the ACLs that match the resource by exact name, by wildcard or by prefix. */
  matching(type: ResourceType, name: string): readonly Acl[] {
    const matches = [
      ...(this.#literal.get(keyOf(type, name)) ?? NONE),
      ...(name === WILDCARD ? NONE : (this.#literal.get(keyOf(type, WILDCARD)) ?? NONE))
    ]
    for (const length of this.#lengths) {
      if (length > name.length) break
      for (const acl of this.#prefixed.get(keyOf(type, name.slice(0, length))) ?? NONE) matches.push(acl)
    }
    return matches
  }
}

function keyOf(type: ResourceType, name: string): string {
  return `${type} ${name}`
}
