// The options and the result of an unclean election.

import type { LogCondition } from '../../lib/base/log-condition.ts'

export interface UncleanElectionOptions {
  /** The broker to elect. By default, it is the running replica with the most recent log. Required in a log conflict. */
  readonly broker?: number | undefined
  /** If true, the result describes the election, but nothing is changed. */
  readonly validateOnly?: boolean | undefined
}

export interface UncleanElection {
  readonly leader: number
  /**
   * The committed records that the leader may lack, or null if it is known to have all of them. `toOffset` is exclusive,
   * and an unknown offset is -1.
   */
  readonly loss: { readonly fromOffset: number; readonly toOffset: number } | null
  /** The logs that were compared. Empty if the election settles a log conflict. */
  readonly replicas: readonly {
    readonly broker: number
    /** True if nothing was committed without this replica. */
    readonly eligible: boolean
    /** `absent` if the replica has not reported its log. Its epoch and offset are then -1. */
    readonly condition: LogCondition | 'absent'
    readonly lastEpoch: number
    readonly endOffset: number
  }[]
}
