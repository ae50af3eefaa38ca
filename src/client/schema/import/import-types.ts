// The types for copying one schema registry into another.

export interface ImportOptions {
  /** If true, only compares the registries. It does not find the schemas that the target would reject. */
  readonly dryRun?: boolean | undefined
  /** Stops the import, although its current request may still take effect. The target's mode is still restored. */
  readonly signal?: AbortSignal | undefined
  /** Called with the number of the source's versions that have been handled. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
}

export interface ImportProblem {
  readonly code: 'conflict' | 'reference' | 'unsupported' | 'unreadable' | 'rejected' | 'local' | 'mode'
  /** Empty if the problem concerns the whole registry. */
  readonly subject: string
  /** Names the subject. It may quote a registry, so escape it before display. */
  readonly message: string
}

/** In a dry run, the numbers describe what an import would do. */
export interface ImportResult {
  /** The number of subjects at the source. */
  readonly subjects: number
  /** The number of versions that were added, and of those that the target already had. */
  readonly imported: number
  readonly unchanged: number
  /** The number of versions that were soft-deleted, as they are at the source. */
  readonly deleted: number
  /** The number of configurations that were changed. */
  readonly levels: number
  /** What could not be copied. The import is complete if there is none. */
  readonly problems: readonly ImportProblem[]
  /** What differs from the source, although the ids resolve. */
  readonly warnings: readonly ImportProblem[]
}
