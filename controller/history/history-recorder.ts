// Feeds committed entries to the history, and postpones that work for a large entry. Such an entry is usually a
// failover, which brokers must receive without delay. A read first catches up, so the delay is never observable.

import type { HistoryType } from '../../src/lib/base/history-kinds.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { HistoryRecord, MetadataRecord } from '../../src/lib/metadata/records.ts'
import { MetadataHistory } from './metadata-history.ts'

/** An entry with more records is postponed, and so are the entries after it. */
const IMMEDIATE_RECORDS_MAX = 200
/** The limits of the backlog. Each of its entries keeps an old image in memory. */
const BACKLOG_ENTRIES_MAX = 100
const BACKLOG_RECORDS_MAX = 200_000

export interface HistoryRecorderDependencies {
  readonly keepAlive?: () => void
  /** Runs `task` after a failover has had time to finish. Without it, the backlog waits for a read or a limit. */
  readonly postpone?: (task: () => void) => void
}

interface AppliedEntry {
  readonly records: readonly MetadataRecord[]
  readonly before: MetadataImage
  readonly after: MetadataImage
}

export class HistoryRecorder {
  readonly #deps: HistoryRecorderDependencies
  #history = new MetadataHistory()
  #backlog: AppliedEntry[] = []
  #backlogRecords = 0

  constructor(deps: HistoryRecorderDependencies) {
    this.#deps = deps
  }

  applied(entry: AppliedEntry): void {
    this.#backlog.push(entry)
    this.#backlogRecords += entry.records.length
    const isFull = this.#backlog.length >= BACKLOG_ENTRIES_MAX || this.#backlogRecords >= BACKLOG_RECORDS_MAX
    if (isFull || this.#backlogRecords <= IMMEDIATE_RECORDS_MAX) this.#catchUp()
    else if (this.#backlog.length === 1) this.#deps.postpone?.(() => this.#catchUp())
  }

  /** Replaces the history with that of a snapshot. */
  restore(records: readonly HistoryRecord[]): void {
    this.#history = new MetadataHistory(records)
    this.#takeBacklog()
  }

  /** Returns a copy of the entries, oldest first. */
  records(): HistoryRecord[] {
    return this.#catchUp().records()
  }

  completeSinceMs(types: readonly HistoryType[]): number | undefined {
    return this.#catchUp().completeSinceMs(types)
  }

  #catchUp(): MetadataHistory {
    for (const { records, before, after } of this.#takeBacklog()) {
      this.#history.apply(records, before, after, this.#deps.keepAlive)
    }
    return this.#history
  }

  #takeBacklog(): readonly AppliedEntry[] {
    const backlog = this.#backlog
    this.#backlog = []
    this.#backlogRecords = 0
    return backlog
  }
}
