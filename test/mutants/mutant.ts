// A mutant is a bug that a test tool must find: a small patch of production code, planted in a copy of the build.

/** `find` occurs exactly once in `file`. Whitespace is ignored. */
export interface Edit {
  readonly file: string
  readonly find: string
  readonly replace: string
}

export interface Mutant {
  readonly id: number
  readonly title: string
  /** Invariants that it breaks, as numbered in test/sim/INVARIANTS.md, or the rule in a few words. */
  readonly breaks: string
  /** The tool that must kill it: a simulator, `make differential` or `make fuzz`. */
  readonly tool: 'cluster' | 'swarm' | 'raft' | 'differential' | 'fuzz'
  /** Number of seeds within which it should be killed. */
  readonly budget: number
  readonly edits: readonly Edit[]
  /** What differs here from the usual form of this bug. */
  readonly note?: string
  /** Why users cannot notice any difference, so that it need not be killed. */
  readonly equivalent?: string
}
