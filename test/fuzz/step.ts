// One step of a conversation: a valid request, and what is changed in it.

export type Change =
  | { readonly to: 'null' }
  | { readonly to: 'number'; readonly value: string }
  | { readonly to: 'word'; readonly word: string }
  /** `unit` has one character for each byte. */
  | { readonly to: 'text'; readonly unit: string; readonly bytes: number }
  /** At most `count` items, or as many as fit in a request. Member number `vary` differs between them; -1: none. */
  | { readonly to: 'list'; readonly count: number; readonly vary: number }
  /** A record batch or another embedded message with `count` items of `bytes` each. */
  | { readonly to: 'content'; readonly count: number; readonly bytes: number }
  | { readonly to: 'damaged'; readonly damage: readonly Damage[] }
  | { readonly to: 'wrong length'; readonly declared: number }

export interface Edit {
  readonly path: string
  readonly change: Change
}

/** `at` is taken modulo the length. */
export interface Damage {
  readonly how: 'overwrite' | 'insert' | 'remove' | 'truncate'
  readonly at: number
  readonly hex: string
}

export interface Step {
  readonly message: string
  /** Counted back from the latest version. */
  readonly age: number
  /** Chooses among the valid values of the fields; 0 chooses the most usual ones. */
  readonly variant: number
  readonly edits: readonly Edit[]
  /** Applied to the encoded message; with `isFrameDamaged` also to the framing around it. */
  readonly damage: readonly Damage[]
  readonly isFrameDamaged: boolean
  /** `split`: in several writes. `pipelined`: several times at once. `last`: then the client ends its side. */
  readonly delivery: 'whole' | 'split' | 'pipelined' | 'last'
}
