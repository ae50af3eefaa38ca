// Computes what retention and compaction would remove from a partition without holds, and looks for it on the disks.

import type { Partition } from '../../../../broker/replica/partition.ts'
import { finalHead, recoveredSequence, tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import { batchBytes, checkBatch, isTransactional } from '../../../../src/lib/records/batch.ts'
import { recordsOf } from '../../../../src/lib/records/record.ts'
import { offsetFileName, offsetsOfFiles } from '../../../../src/lib/storage/file-names.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { isSupersededBefore } from '../checkers/job-hold.ts'
import { logDir } from '../checkers/partition-history.ts'
import type { SimNode } from '../sim-node.ts'
import { BucketContents } from './bucket/bucket-contents.ts'
import { contentOf } from './records.ts'
import type { Swarm } from './swarm.ts'

/** Fewer superseded records may not reach even a low min.cleanable.dirty.ratio, which counts bytes. */
const SUPERSEDED_SHARE_MAX = 0.1

/** Returns the end of the leader's last segment, local or remote, that is beyond the limits of retention. */
export function expiredEnd(swarm: Swarm, log: CommittedLog, { config, log: local }: Partition): number {
  if (!config['cleanup.policy'].includes('delete')) return 0
  const { 'retention.bytes': limitBytes, 'retention.ms': limitMs } = config
  const nowMs = swarm.broker(swarm.stateOf(log)!.leader)!.time.wallMs
  const remote = remoteSegments(swarm, log)
  const remoteEnd = remote.at(-1)?.nextOffset ?? 0
  const segments = [...remote, ...local.segments.all.filter(({ nextOffset }) => nextOffset > remoteEnd)]
  // A local segment can overlap the tier, whose bytes must not count twice.
  const bytesAfter = (offset: number) =>
    segments
      .filter(({ baseOffset }, index) => baseOffset >= Math.max(offset, index < remote.length ? 0 : remoteEnd))
      .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  let end = 0
  for (const { newestMs, nextOffset, sizeBytes } of segments) {
    const isTooOld = limitMs >= 0 && newestMs >= 0 && nowMs - newestMs > limitMs
    if (sizeBytes === 0 || !(isTooOld || (limitBytes >= 0 && bytesAfter(nextOffset) >= limitBytes))) break
    end = nextOffset
  }
  return end
}

function remoteSegments({ cluster }: Swarm, { identity }: CommittedLog) {
  const { root, sequence } = finalHead(tierHeadOf(cluster.image!, identity.topicId, identity.partition))
  // The objects of a head from a metadata backup may have been swept.
  if (sequence < recoveredSequence(cluster.image!)) return []
  return new BucketContents(cluster.network.objectStore).segments(root).map(({ blocks, startOffset }) => ({
    baseOffset: startOffset,
    nextOffset: blocks.at(-1)!.endOffset,
    sizeBytes: blocks.reduce((sum, { bytes }) => sum + bytes, 0),
    newestMs: Math.max(...blocks.map(({ maxTimestamp }) => maxTimestamp))
  }))
}

/** Returns the offset up to which a replica may be compacted, or 0 if its topic is not. */
export function sealedEnd({ config, log }: Partition): number {
  return config['cleanup.policy'].includes('compact') ? log.segments.all.at(-1)!.baseOffset : 0
}

/** Describes what the tier or a replica still stores, although it has expired or is superseded. */
export function findLeftover(swarm: Swarm, log: CommittedLog): string | undefined {
  const leader = swarm.leaderOf(log)
  if (leader === undefined) return `${log.name} has no leader`
  const { logStartOffset } = leader.log
  const expired = expiredEnd(swarm, log, leader)
  if (logStartOffset < expired) return `${log.name} starts at ${logStartOffset}, but has expired up to ${expired}`
  for (const node of swarm.stateOf(log)!.replicas.map((id) => swarm.broker(id)!)) {
    const dir = logDir(node, leader)
    const bases = offsetsOfFiles(node.files.names(dir), '.log').sort((a, b) => a - b)
    if ((bases[1] ?? Infinity) <= logStartOffset) {
      return `${node.name} still has the segment at ${log.name}@${bases[0]}, but the log starts at ${logStartOffset}`
    }
    const end = bases.findLast((base) => base <= sealedEnd(leader)) ?? 0
    const stored = bases
      .filter((base) => base < end)
      .flatMap((base) => recordsIn(node, `${dir}/${offsetFileName(base, '.log')}`))
    const superseded = stored.filter(({ key, offset }) => {
      if (offset < logStartOffset) return false
      // After a loss of records, the history may differ from the log.
      if (swarm.isExempt) return stored.some((later) => later.isPlain && later.key === key && later.offset > offset)
      const record = log.records.get(offset)
      return record !== undefined && isSupersededBefore(log, record, end)
    })
    const shareMax = Math.max(SUPERSEDED_SHARE_MAX, leader.config['min.cleanable.dirty.ratio'])
    if (superseded.length > shareMax * stored.length) {
      return `${node.name} still has ${superseded.length} superseded records, from ${log.name}@${superseded[0]!.offset}`
    }
  }
  return undefined
}

function recordsIn({ files }: SimNode, path: string) {
  const file = files.peek(path)!
  const records: { offset: number; key: string; isPlain: boolean }[] = []
  let rest = new Uint8Array(file.size)
  file.read(rest, 0)
  for (; checkBatch(rest, 0, rest.length) === undefined; rest = rest.subarray(batchBytes(rest))) {
    for (const record of recordsOf(rest, 0))
      records.push({ offset: record.offset, key: contentOf(record).key, isPlain: !isTransactional(rest) })
  }
  return records
}
