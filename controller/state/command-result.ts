// The result of a command: records to commit, and the reply to send once they are committed.

import { ok, type Result } from '../../src/lib/base/error-code.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'

/** The outcome of an accepted command. Even if it has no records, the reply waits for earlier commands to commit. */
export interface Decision<Reply> {
  readonly reply: Reply
  readonly records: readonly MetadataRecord[]
}

/** A decision, or an error that rejects the entire command. Batch commands report per-item errors in the reply. */
export type CommandResult<Reply> = Result<Decision<Reply>>

export function accept<Reply>(reply: Reply, records: readonly MetadataRecord[]): CommandResult<Reply> {
  return ok({ reply, records })
}

/**
 * Called once per partition by handlers that scan all partitions. It does not affect the result; see `RaftKeepAlive`.
 */
export type KeepAlive = () => void
