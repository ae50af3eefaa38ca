// The one stage of the produce path that a feature can supply.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { BatchLimits } from '../../../src/lib/records/validate.ts'
import type { AppendOrigin } from '../../log/partition-log.ts'

/** A batch that has been validated, and is not yet part of a transaction or of the log. */
export interface ValidatedAppend {
  readonly request: { readonly acks: number; readonly origin?: AppendOrigin }
  readonly partition: { readonly topicId: string }
  /** What the validation has found. */
  readonly limits: Readonly<BatchLimits> | undefined
}

/** Passes a suspended batch on, or rejects it with `error`. It must be called exactly once. */
export type Resume = (error: Fault | undefined) => void

/**
 * Runs for every batch, so it should not allocate. It returns 'suspended' if it has called `suspend`, and must pass on
 * the batches of a partition in the order in which it received them.
 */
export type ProduceStage = <Append extends ValidatedAppend>(
  append: Append,
  suspend: (append: Append) => Resume
) => 'next' | 'suspended'
