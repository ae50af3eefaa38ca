// Gives up the corrupt records of a partition that no replica can repair, and records their loss.
//
// The leader records the loss, quarantines the corrupt bytes, and repairs its log with substitutes, which the followers
// then copy like any other repair. All ranges are handled together, because one can hide the markers of transactions
// that another interrupts. They are replaced in offset order, so a repetition after a crash finds a consistent prefix.

import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { sleep } from '../../../src/lib/base/async.ts'
import { errFrom, fault, ok, WeirError, weirError, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { DiskError, type Logger } from '../../../src/lib/ports.ts'
import type { AcceptLossResponse } from '../../../src/lib/rpc/messages.ts'
import type { ReportMissingRecords } from '../../cluster/missing-records-reporter.ts'
import type { LossPlan } from '../../log/repair/loss-plan.ts'
import type { LostRange } from '../../log/repair/substitutes.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'
import { authorizeAndFindLeader, type LookupDependencies, type RequestedPartition } from '../lookup.ts'
import type { Partition } from '../partition.ts'
import type { Repairs } from './repairs.ts'
import { Salvage, type SalvageDependencies } from './salvage.ts'

/** A repair does nothing if it has to abort a compaction pass first. */
const REPAIR_ATTEMPTS = 50
const REPAIR_RETRY_MS = 100

export interface LossDependencies extends SalvageDependencies {
  readonly logger: Logger
  readonly repairs: Repairs
  readonly reportMissingRecords: ReportMissingRecords
}

interface LossRequest extends RequestedPartition {
  readonly offset: number
  readonly validateOnly: boolean
}

type AcceptedLoss = Omit<AcceptLossResponse, 'status'>

export const NO_LOSS: AcceptedLoss = { ranges: [], abortedTransactions: [], unusableCopies: [], compacted: false }

export async function acceptLoss(
  deps: LookupDependencies & { readonly losses: LossDependencies },
  request: LossRequest,
  principal: Principal
): Promise<Result<AcceptedLoss>> {
  const found = authorizeAndFindLeader(deps, principal, actionOf('Data/AcceptLoss'), request)
  if (!found.ok) return found
  const { offset, partition, topic, validateOnly } = request
  const invalid = checkLevel(deps, topic) ?? checkOffset(found.value, offset)
  const result =
    invalid === undefined
      ? await acceptOnLeader(deps.losses, found.value, request).then(ok, (error: unknown) => errFrom(faultOf(error)))
      : errFrom(invalid)
  if (!validateOnly && (!result.ok || result.value.ranges.length > 0)) {
    auditChange(deps.access, principal, 'Data/AcceptLoss', {
      name: topic,
      request: { partition, offset },
      fault: result.ok ? undefined : result.fault
    })
  }
  return result
}

/** A follower of an earlier release would keep producer state that contradicts the substitutes. */
function checkLevel(deps: LookupDependencies, topic: string): Fault | undefined {
  const tooOld = checkFeatureLevel(deps.image(), FEATURE_LEVELS.lineage, 'accepting a loss')
  if (tooOld === undefined || isInternalTopic(deps.image(), topic)) return tooOld
  const alternative = 'alternatively, `weir topic trim` deletes the corrupt and all earlier records at any level'
  return { ...tooOld, hint: `${tooOld.hint}; ${alternative}` }
}

function checkOffset({ index, log, topic }: Partition, offset: number): Fault | undefined {
  if (offset >= 0 && offset < log.logEndOffset) return undefined
  return fault(
    'OFFSET_OUT_OF_RANGE',
    `${topic}:${index} has no offset ${offset}: its log end offset is ${log.logEndOffset}`,
    '`weir cluster health` lists the corrupt offsets'
  )
}

async function acceptOnLeader(
  deps: LossDependencies,
  partition: Partition,
  request: LossRequest
): Promise<AcceptedLoss> {
  const { index, leader, leaderEpoch, log, topic, topicId } = partition
  if (!(await log.repairer.isCorruptAt(request.offset))) {
    await checkIntact(partition, request.offset)
    return NO_LOSS
  }
  return deps.repairs.takeOver(log, async () => {
    if (log.corruptRanges.length === 0) return NO_LOSS
    const salvage = new Salvage(deps, partition)
    const plan = await salvage.plan()
    checkOverwrites(partition, plan)
    const { abortedTransactions } = plan
    const ranges = mergeAdjacent(plan.substitutions)
    const loss = {
      ranges,
      abortedTransactions,
      unusableCopies: [...salvage.unusableCopies],
      compacted: log.compaction.purgedOffset >= 0
    }
    if (request.validateOnly) return loss
    if (ranges.length > 0) {
      const fromOffset = abortedTransactions.reduce((min, one) => Math.min(min, one.firstOffset), ranges[0]!.fromOffset)
      const lost = { partition: index, fromOffset, toOffset: ranges.at(-1)!.toOffset }
      const report = { ...lost, topicId, leaderEpoch, recordEpoch: -1, leaderHighWatermark: log.highWatermark }
      if (!(await deps.reportMissingRecords(report))) {
        throw weirError('REQUEST_TIMED_OUT', 'the active controller has not recorded the loss', 'retry')
      }
      deps.logger.warn('giving up corrupt records', { topic, ...lost })
      await log.repairer.giveUp(plan)
    }
    const source = salvage.sourceFor(plan)
    for (const range of log.corruptRanges) {
      for (let attempt = 0; log.corruptRanges.includes(range); attempt++) {
        if (attempt > 0) await sleep(deps.timers, REPAIR_RETRY_MS)
        if (partition.leader !== leader || attempt === REPAIR_ATTEMPTS) throw new CorruptRangeError(range)
        checkOverwrites(partition, plan)
        await log.repairer.repair(range, source)
      }
    }
    await salvage.awaitFollowers(plan)
    return loss
  })
}

/** Rejects if "nothing to give up" would mislead, although the leader's disk has no fault at `offset`. */
async function checkIntact({ index, log, topic }: Partition, offset: number): Promise<void> {
  const name = `${topic}:${index}`
  try {
    if (offset >= log.logStartOffset) await log.tier.readForRepair(offset, log.logEndOffset)
  } catch (error) {
    if (!(error instanceof RemoteReadError)) throw error
    throw weirError(
      'INVALID_REQUEST',
      `offset ${offset} of ${name} is unreadable in the bucket, where records cannot be replaced: ${error.message}`,
      offset < log.localLogStartOffset
        ? 'restore the object or access to it, or discard it and all earlier records with `weir topic trim`'
        : 'restore the object or access to it before local retention deletes the intact copy on the leader'
    )
  }
  const [range] = log.corruptRanges
  if (range === undefined) return
  const corrupt = Math.max(range.from.offset, log.localLogStartOffset)
  throw weirError(
    'INVALID_REQUEST',
    `offset ${offset} of ${name} is not corrupt on the leader, but offset ${corrupt} is`,
    `run \`weir loss accept ${name} --offset ${corrupt}\``
  )
}

/** A follower copies only what is corrupt in its own log, so it would keep a batch that the leader overwrites. */
function checkOverwrites({ image, index, topic }: Partition, { overwrites }: LossPlan): void {
  if (overwrites.length === 0 || image.replicas.length === 1) return
  throw weirError(
    'INVALID_REQUEST',
    `${topic}:${index} has more transactions to abort than lost offsets for their markers, which needs a single replica`,
    `run \`weir partition move ${topic}:${index} --to ${image.leader}\`, accept the loss, and move the partition back ` +
      `with --to ${image.replicas.join()}`
  )
}

function mergeAdjacent(ranges: readonly LostRange[]): readonly LostRange[] {
  const merged: LostRange[] = []
  for (const { fromOffset, toOffset } of ranges) {
    merged.push({
      fromOffset: merged.at(-1)?.toOffset === fromOffset ? merged.pop()!.fromOffset : fromOffset,
      toOffset
    })
  }
  return merged
}

function faultOf(error: unknown): Fault {
  if (error instanceof WeirError) return error.fault()
  if (error instanceof RemoteReadError) {
    const message = `the bucket may have a copy, but is unavailable: ${error.message}`
    return fault('KAFKA_STORAGE_ERROR', message, 'restore access to it, or discard the records with `weir topic trim`')
  }
  if (!(error instanceof DiskError || error instanceof CorruptRangeError)) throw error
  return fault('KAFKA_STORAGE_ERROR', `failed to replace the corrupt records: ${error.message}`, 'retry')
}
