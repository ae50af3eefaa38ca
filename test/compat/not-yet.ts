// What a release refused because it did not have it yet. Such a refusal promises nothing.

export interface NotYet {
  /** A line of commands.txt. */
  readonly command: string
  /** A line of programs/sdk.ts. */
  readonly statement: string
}

/** By version. */
export const NOT_YET: Readonly<Record<string, NotYet>> = {
  v1: {
    command: 'weir consume flights --group readers',
    statement:
      "  assert.throws(() => weir.consumer({ topics: ['flights'], group: 'readers' }), " +
      "{ name: 'UNSUPPORTED_VERSION' })\n"
  }
}
