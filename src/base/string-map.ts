// A Map that is safe for client-supplied keys. V8 hashes strings longer than 16,383 characters by length only, so in a
// plain Map a lookup of such a key compares it with every other key of the same length.

const HASHED_LENGTH_MAX = 16_383

/** Represents a long key in the underlying Map. */
interface LongKey {
  readonly text: string
}

export class StringMap<V> extends Map<string, V> {
  /** The long keys, indexed by their first `HASHED_LENGTH_MAX` characters and then by the remainder. */
  #longKeys: Map<string, StringMap<LongKey>> | undefined
  /** Caches the last lookup, because a request often looks up the same key once per partition. */
  #lastLookup: { readonly text: string; readonly found: LongKey | undefined } | undefined

  constructor(entries: Iterable<readonly [string, V]> = []) {
    super()
    for (const [key, value] of entries) this.set(key, value)
  }

  /**
   * Returns the key under which the underlying Map stores `text`. Returns undefined if `text` is a long string that has
   * not been stored.
   */
  #find(text: string): string {
    if (text.length <= HASHED_LENGTH_MAX) return text
    if (this.#lastLookup?.text !== text) {
      this.#lastLookup = { text, found: this.#longKeys?.get(headOf(text))?.get(tailOf(text)) }
    }
    return this.#lastLookup.found as never
  }

  override get(key: string): V | undefined {
    return super.get(this.#find(key))
  }
  override has(key: string): boolean {
    return super.has(this.#find(key))
  }

  override set(key: string, value: V): this {
    if (key.length <= HASHED_LENGTH_MAX || this.has(key)) return super.set(this.#find(key), value)
    const [head, found] = [headOf(key), { text: key }]
    this.#longKeys ??= new Map()
    this.#longKeys.set(head, (this.#longKeys.get(head) ?? new StringMap<LongKey>()).set(tailOf(key), found))
    this.#lastLookup = { text: key, found }
    return super.set(found as never, value)
  }

  override delete(key: string): boolean {
    const wasPresent = super.delete(this.#find(key))
    if (!wasPresent || key.length <= HASHED_LENGTH_MAX) return wasPresent
    const head = headOf(key)
    const tails = this.#longKeys!.get(head)!
    tails.delete(tailOf(key))
    if (tails.size === 0) this.#longKeys!.delete(head)
    this.#lastLookup = undefined
    return true
  }

  override clear(): void {
    super.clear()
    this.#longKeys = undefined
    this.#lastLookup = undefined
  }

  override *keys(): MapIterator<string> {
    for (const key of super.keys()) yield textOf(key)
  }
  override [Symbol.iterator](): MapIterator<[string, V]> {
    return this.entries()
  }

  override *entries(): MapIterator<[string, V]> {
    for (const [key, value] of super.entries()) yield [textOf(key), value]
  }

  override forEach(visit: (value: V, key: string, map: Map<string, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this)
  }
}

function headOf(text: string): string {
  return text.slice(0, HASHED_LENGTH_MAX)
}
function tailOf(text: string): string {
  return text.slice(HASHED_LENGTH_MAX)
}
function textOf(key: string | LongKey): string {
  return typeof key === 'string' ? key : key.text
}
