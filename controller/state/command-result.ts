// The result of a command: records to commit, and the reply to send once they are committed.

import { ok, type Result } from '../../src/base/error-code.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'

/** Without records nothing needs to be committed, but the reply still waits for earlier commands. */
export interface Decision<Reply> {
  readonly reply: Reply
  readonly records: readonly MetadataRecord[]
}

/** Refuses the command as a whole. Commands about many items never do: their reply has a fault for each item. */
export type CommandResult<Reply> = Result<Decision<Reply>>

export function accept<Reply>(reply: Reply, records: readonly MetadataRecord[]): CommandResult<Reply> {
  return ok({ reply, records })
}

/** Called for each partition by a handler that may change all of them: see `RaftKeepAlive`. It decides nothing. */
export type KeepAlive = () => void
