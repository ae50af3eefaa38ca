// Tells why the oldest records of a partition have been neither deleted nor compacted. It follows the rules of the
// leader's log, with the leader's clock and settings. This module performs no I/O.

import { isReservedName } from '../../lib/metadata/topic-name.ts'
import type { LocalReplica, ReplicaStorage, ReplicaTier, SegmentDescription } from '../../lib/rpc/messages.ts'
import { RESUME_CLEANUP } from '../admin/hold-owners.ts'
import { leaderReport } from '../admin/replica-description.ts'
import type { ObservedPartition, ReplicaObservation } from '../admin/replica-observer.ts'
import { classify } from '../findings/catalog.ts'
import type { Finding } from '../types.ts'
import { findingOf } from './findings.ts'
import { bytesText, command, count, durationText, timeText } from './wording.ts'

/** A timestamp that is ahead by less than this is put down to ordinary clock skew. */
const FUTURE_MS = 60_000
const UNLIMITED = 'retention.ms and retention.bytes are both -1'
/** These findings predict a cleanup, which a hold prevents. */
const FORECASTS: ReadonlySet<Finding['code']> = new Set([
  'retention-not-reached',
  'retention-whole-segments',
  'compaction-dirty-ratio',
  'compaction-pending'
])

interface Log {
  readonly name: string
  readonly nowMs: number
  readonly replica: LocalReplica
  readonly storage: ReplicaStorage
  readonly oldest: SegmentDescription
  readonly active: SegmentDescription
  /** Returns a numeric setting, or NaN if the broker did not report it. */
  setting(key: string): number
  /** Returns the command that changes a setting of the topic. */
  alter(key: string): string
  /** The sentence that offers to trim the partition. */
  readonly trim: string
}

export function assessStorage({ brokers, topic }: ReplicaObservation, observed: ObservedPartition): Finding[] {
  const replica = leaderReport(observed)
  const response = brokers.get(observed.leader)?.response
  const { activeSegment: active, oldestSegment: oldest } = replica?.storage ?? {}
  if (!replica?.storage || !response || !active || !oldest || replica.logEndOffset === replica.logStartOffset) return []
  const text = (key: string) => response.settings.find((entry) => entry.key === key)?.value
  const trim = command('topic trim', topic, `--partition ${observed.partition} --before OFFSET`)
  const log: Log = {
    name: `${topic}:${observed.partition}`,
    nowMs: response.timeMs,
    replica,
    storage: replica.storage,
    // A trim can remove the first records of a segment. The age of the first remaining one is not reported.
    oldest:
      replica.logStartOffset > oldest.baseOffset
        ? { ...oldest, baseOffset: replica.logStartOffset, firstTimestamp: -1 }
        : oldest,
    active,
    setting: (key) => Number(text(key)),
    alter: (key) => command('topic alter', topic, `--set ${key}=VALUE`),
    trim: `${trim} deletes the records before an offset now.`
  }
  if (text('log.cleanup.paused') === 'true' && !isReservedName(topic)) {
    return [
      {
        ...classify('cleanup-paused'),
        message: `No record of ${log.name} is deleted or compacted, because log.cleanup.paused is set for the cluster.`,
        nextStep: RESUME_CLEANUP
      }
    ]
  }
  if (log.storage.tier) return [tiered(log, log.storage.tier)]
  const policy = text('cleanup.policy') ?? ''
  const isLimited =
    policy.includes('delete') && (log.setting('retention.ms') >= 0 || log.setting('retention.bytes') >= 0)
  const findings = [isLimited ? retention(log) : unlimited(log, policy), ...compaction(log)]
  return log.storage.holds.length === 0 ? findings : findings.filter(({ code }) => !FORECASTS.has(code))
}

// ---- retention ----------------------------------------------------------------------------------------------

function unlimited(log: Log, policy: string): Finding {
  const kept = `${log.name} holds ${bytesText(log.storage.sizeBytes)}, and no record is deleted for its age or for size`
  // A compacted topic holds the current value of every key, so adding retention is not a step to suggest.
  if (policy.includes('compact')) {
    const reason = policy.includes('delete') ? UNLIMITED : `cleanup.policy is ${JSON.stringify(policy)}`
    return findingOf('retention-unlimited', `${kept}: ${reason}.`)
  }
  const [reason, key] = policy.includes('delete')
    ? [UNLIMITED, 'retention.ms']
    : ['cleanup.policy is empty', 'cleanup.policy']
  return findingOf('retention-unlimited', `${kept}: ${reason}.`, `To delete old records, run ${log.alter(key)}.`)
}

function tiered(log: Log, { endOffset, localStartOffset, sizeBytes }: ReplicaTier): Finding {
  const { active, name, replica, storage } = log
  const remote =
    endOffset > replica.logStartOffset
      ? `The bucket has offsets ${replica.logStartOffset} to ${endOffset - 1} of ${name} (${bytesText(sizeBytes)})`
      : `No segment of ${name} is in the bucket yet`
  const next =
    Math.max(endOffset, localStartOffset) >= active.baseOffset
      ? 'The active segment is uploaded once segment.bytes, segment.ms or local retention closes it.'
      : replica.lastStableOffset < active.baseOffset
        ? `Uploads cannot pass the last stable offset, which is ${replica.lastStableOffset}.`
        : `The closed segments before offset ${active.baseOffset} are waiting for their upload.`
  return findingOf(
    'tiered',
    `${remote}, and the leader keeps ${bytesText(storage.sizeBytes)} from offset ${localStartOffset} on. ${next} ` +
      'retention.ms and retention.bytes apply to both tiers together.',
    `To keep less of what is uploaded on the disks, run ${log.alter('local.retention.ms')}.`
  )
}

function retention(log: Log): Finding {
  const { name, nowMs, oldest, replica, storage } = log
  const retentionMs = log.setting('retention.ms')
  const retentionBytes = log.setting('retention.bytes')
  if (storage.deletableSegments > 0) {
    const intervalMs = log.setting('log.retention.check.interval.ms')
    return findingOf(
      'retention-check-pending',
      `The next retention check will delete ${count(storage.deletableSegments, 'segment')} of ${name}. It runs every ` +
        `${Number.isNaN(intervalMs) ? '' : `${durationText(intervalMs)}, as set by `}log.retention.check.interval.ms.`
    )
  }
  const segment = `the oldest segment of ${name} (offsets ${oldest.baseOffset} to ${oldest.endOffset - 1})`
  const isExpired = (timestamp: number) => retentionMs >= 0 && timestamp >= 0 && nowMs - timestamp > retentionMs
  const isOversized = retentionBytes >= 0 && storage.sizeBytes > retentionBytes
  if (oldest.endOffset > replica.highWatermark && isExpired(oldest.newestTimestamp)) {
    return findingOf(
      'retention-uncommitted',
      `Retention cannot delete ${segment} until the high watermark, now ${replica.highWatermark}, has passed its end.`
    )
  }
  if (retentionMs >= 0 && oldest.newestTimestamp > nowMs + FUTURE_MS) {
    return {
      ...classify('retention-future-timestamp'),
      message:
        `A record in ${segment} has the timestamp ${timeText(oldest.newestTimestamp)}, which is ` +
        `${durationText(oldest.newestTimestamp - nowMs)} in the future. retention.ms counts from that time, and no ` +
        'later segment can be deleted before this one.',
      nextStep: `Correct the clock or the timestamps of the producer. ${log.trim}`
    }
  }
  return isExpired(oldest.firstTimestamp) || isOversized
    ? wholeSegments(log, segment, isExpired)
    : notReached(log, segment)
}

function wholeSegments(log: Log, segment: string, isExpired: (timestamp: number) => boolean): Finding {
  const { nowMs, oldest, storage } = log
  const retentionMs = log.setting('retention.ms')
  if (!isExpired(oldest.firstTimestamp)) {
    return findingOf(
      'retention-whole-segments',
      `${log.name} holds ${bytesText(storage.sizeBytes)} although retention.bytes is ` +
        `${bytesText(log.setting('retention.bytes'))}. Only whole segments are deleted, ` +
        `and without ${segment}, which ` +
        `has ${bytesText(oldest.sizeBytes)}, the log would be smaller than the limit.`,
      `For smaller segments from now on, run ${log.alter('segment.bytes')}.`
    )
  }
  const expiry = `in ${durationText(oldest.newestTimestamp + retentionMs - nowMs)}`
  return findingOf(
    'retention-whole-segments',
    `The first record in ${segment} is ${durationText(nowMs - oldest.firstTimestamp)} old although retention.ms is ` +
      `${durationText(retentionMs)}. Only whole segments are deleted, and the newest record in this one expires ` +
      `${expiry}.` +
      (storage.segments === 1 ? ` It is the active segment, so each write postpones that. ${rollText(log)}` : ''),
    `For shorter segments, run ${log.alter('segment.ms')}. ${log.trim}`
  )
}

function notReached(log: Log, segment: string): Finding {
  const { nowMs, oldest, storage } = log
  const retentionMs = log.setting('retention.ms')
  const retentionBytes = log.setting('retention.bytes')
  const limits = []
  if (retentionMs >= 0) {
    const left = oldest.newestTimestamp < 0 ? retentionMs : oldest.newestTimestamp + retentionMs - nowMs
    limits.push(`in ${durationText(left)} at the earliest (retention.ms is ${durationText(retentionMs)})`)
  }
  if (retentionBytes >= 0) {
    limits.push(
      `after the log has grown from ${bytesText(storage.sizeBytes)} beyond ${bytesText(retentionBytes)} ` +
        '(retention.bytes)'
    )
  }
  return findingOf('retention-not-reached', `Retention will delete ${segment} ${limits.join(', or ')}.`)
}

function rollText(log: Log): string {
  const bytes = bytesText(log.setting('segment.bytes'))
  const ms = durationText(log.setting('segment.ms'))
  return `A new segment starts at ${bytes} (segment.bytes), or with the first write after ${ms} (segment.ms).`
}

// ---- compaction ---------------------------------------------------------------------------------------------

function compaction(log: Log): Finding[] {
  const { active, name, replica, storage } = log
  if (storage.compaction === null) return []
  const { compactedOffset, dirtyBytes, failure, running } = storage.compaction
  const kept = `${name} may have outdated values from offset ${Math.max(compactedOffset, replica.logStartOffset)} on`
  if (failure !== '') {
    const nextStep = 'Check the log, the disk and the free space of the leader.'
    return [
      {
        ...classify('compaction-failed'),
        message: `${kept}, because compaction failed: ${failure}.`,
        nextStep
      }
    ]
  }
  if (running || storage.compactionDue) {
    const state = running ? 'is running' : 'is due'
    return [findingOf('compaction-pending', `${kept}. A compaction of ${bytesText(dirtyBytes)} ${state}.`)]
  }
  if (dirtyBytes > 0) {
    const message =
      `${kept}, because only ${Math.round(storage.dirtyRatio * 100)} % of the log is uncompacted, and compaction ` +
      `starts above min.cleanable.dirty.ratio=${log.setting('min.cleanable.dirty.ratio')}.`
    return [
      findingOf('compaction-dirty-ratio', message, `To set a deadline, run ${log.alter('max.compaction.lag.ms')}.`)
    ]
  }
  if (storage.cleanableOffset >= active.baseOffset) {
    if (active.sizeBytes === 0) return []
    const message = `${kept}, because those records are in the active segment, which is never compacted. ${rollText(log)}`
    return [
      findingOf('compaction-active-segment', message, `To set a deadline, run ${log.alter('max.compaction.lag.ms')}.`)
    ]
  }
  const minLagMs = log.setting('min.compaction.lag.ms')
  if (replica.lastStableOffset < active.baseOffset || minLagMs === 0) {
    const message = `${kept}, because compaction cannot pass the last stable offset, which is ${replica.lastStableOffset}.`
    return [findingOf('compaction-blocked', message)]
  }
  const message = `${kept}, because their segment has records younger than min.compaction.lag.ms (${durationText(minLagMs)}).`
  return [findingOf('compaction-min-lag', message)]
}
