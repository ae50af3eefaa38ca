// The JSON types that the routes of all areas have in common.

/** The body of every error response. */
export interface ErrorBody {
  readonly error: {
    /** The name of a Kafka error code, such as `TOPIC_AUTHORIZATION_FAILED`, or a code of the console itself. */
    readonly code: string
    readonly message: string
    readonly hint?: string
  }
}

/** One page of a list. */
export interface Page<T> {
  readonly items: readonly T[]
  /** The number of items on all pages, after filtering. */
  readonly total: number
  /** True if counting stopped at `total`, and there are more items. */
  readonly hasMore?: boolean
}
