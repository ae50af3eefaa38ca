// Tells the coordinator what the logs of this broker have gained since a restore point, so that a partial point can
// leave out whatever a transaction connects with a stale partition.

import { forEachYielding } from '../../../../src/lib/base/async.ts'
import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { batchesIn, recordsOf } from '../../../../src/lib/records/record.ts'
import type {
  BackedUpLog,
  InspectBackupRequest,
  InspectBackupResponse,
  LogChange
} from '../../../../src/lib/rpc/messages.ts'
import { CorruptRangeError } from '../../../log/segment/corruption.ts'
import type { Partition } from '../../../replica/partition.ts'
import { transactionCodec } from '../../../transaction/transaction-record-codec.ts'
import type { BackupDependencies } from './dependencies.ts'
import { Links, partitionName } from './stale-set.ts'

const READ_BYTES = 128 * 1024
/** The time that one request may spend reading transaction logs. */
export const SCAN_MS = 5_000

type Pacing = Pick<BackupDependencies, 'clock' | 'pause' | 'timers'>

export const UNKNOWN_CHANGE: LogChange = { isUnchanged: false, lacksMarkers: false, hasAllCommits: false, commits: [] }

export async function inspectLogs(
  deps: Pacing,
  hosted: Iterable<Partition>,
  { logs }: InspectBackupRequest
): Promise<InspectBackupResponse> {
  const byKey = new Map(
    Array.from(hosted, (one) => [partitionKey({ topicId: one.topicId, partition: one.index }), one])
  )
  const deadlineMs = deps.clock.monotonicMs() + SCAN_MS
  const mayRead = () => deps.pause().then(() => deps.clock.monotonicMs() < deadlineMs)
  const changes: LogChange[] = []
  await forEachYielding(deps.timers, logs, 1, async (since) => {
    const partition = byKey.get(since.key)
    changes.push(partition === undefined ? UNKNOWN_CHANGE : await inspect(partition, since, mayRead))
  })
  return { changes }
}

async function inspect(partition: Partition, since: BackedUpLog, mayRead: () => Promise<boolean>): Promise<LogChange> {
  const { leader, leaderEpoch, log, topic } = partition
  const { endOffset, lastEpoch } = since
  if (leader === undefined || leaderEpoch !== since.leaderEpoch || endOffset > log.logEndOffset) return UNKNOWN_CHANGE
  // An unclean election may have replaced records of the point.
  if (endOffset > log.logStartOffset && log.epochs.epochAt(endOffset - 1) !== lastEpoch) return UNKNOWN_CHANGE
  // A replica may never have seen the markers before its first segment.
  if (endOffset < log.localLogStartOffset) return UNKNOWN_CHANGE
  if (topic !== TRANSACTIONS_TOPIC)
    return {
      ...UNKNOWN_CHANGE,
      isUnchanged: endOffset === log.logEndOffset,
      lacksMarkers: !log.producers.mayHaveMarkers
    }
  try {
    const links = await readCommits(partition, endOffset, async () => (await mayRead()) && partition.leader === leader)
    if (links === undefined || partition.leader !== leader) return UNKNOWN_CHANGE
    return {
      ...UNKNOWN_CHANGE,
      hasAllCommits: true,
      commits: links.groups.map((group) => ({ partitions: [...group] }))
    }
  } catch (error) {
    if (error instanceof CorruptRangeError) return UNKNOWN_CHANGE
    throw error
  }
}

/** Resolves with undefined unless it has read every record, because compaction removes earlier commits. */
async function readCommits(
  { log }: Partition,
  from: number,
  mayRead: () => Promise<boolean>
): Promise<Links | undefined> {
  const links = new Links()
  const endOffset = log.logEndOffset
  for (let offset = from; offset < endOffset;) {
    if (!(await mayRead())) return undefined
    const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes: READ_BYTES, atLeastOneBatch: true })
    for (const at of batchesIn(bytes)) {
      for (const record of recordsOf(bytes, at)) {
        const decoded = record.key && transactionCodec.decode(record.key, record.value)
        if (record.offset !== offset++ || !decoded?.ok) return undefined
        const state = decoded.value?.value
        if (state?.status !== 'PrepareCommit') continue
        links.join([...state.partitions].flatMap(([topic, all]) => Array.from(all, (one) => partitionName(topic, one))))
      }
    }
    if (bytes.length === 0 || offset !== nextOffset) return undefined
  }
  return links
}
