// Records losses of unfinished jobs, and acknowledges them.

import { errFrom, fault } from '../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import {
  findJobLoss,
  isJobLossSelected,
  JOB_LOSS_CAUSES,
  jobLosses,
  removeJobLossRecord,
  storeJobLossRecord,
  type JobLoss,
  type JobLossFilter,
  type JobLossReport
} from '../../src/lib/metadata/job-loss.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'

/** The limit is in bytes, because a group id can have 32 KiB. All losses fit in one Raft entry and in one response. */
const LOSSES_BYTES_MAX = 512 * 1024
const LOSS_OVERHEAD_BYTES = 128
/** Keeps the key of a loss within the 32,767 bytes of a string in a metadata record. */
const GROUP_CHARACTERS_MAX = 10_000
/** Stands for the losses beyond the limit. */
const FURTHER_LOSSES = { topic: '*', topicId: '', partition: -1, group: '', fromOffset: -1, toOffset: -1 }

export interface RecordJobLoss extends Omit<JobLossReport, 'cause'> {
  readonly kind: 'recordJobLoss'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly cause: string
}

/** Widens an unacknowledged loss of the same partition, group and cause, or replaces an acknowledged one. */
export function recordJobLoss(image: MetadataImage, command: RecordJobLoss): CommandResult<undefined> {
  const { topicId, partition, fromOffset, toOffset } = command
  // The round trip replaces half of a surrogate pair, as the metadata log would.
  const group = Buffer.from(command.group.slice(0, GROUP_CHARACTERS_MAX)).toString()
  const error = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (error !== undefined) return errFrom(error)
  const cause = JOB_LOSS_CAUSES.find((known) => known === command.cause)
  if (cause === undefined || fromOffset < 0 || toOffset <= fromOffset)
    return errFrom(fault('INVALID_REQUEST', 'a job loss needs a known cause and at least one offset'))
  const topic = image.topics.get(topicId) ?? image.deletedTopics.get(topicId)?.topic
  if (topic?.partitions[partition] === undefined) return accept(undefined, [])
  const loss = { topic: topic.name, topicId, partition, group, fromOffset, toOffset, cause, acknowledged: false }
  return accept(undefined, lossRecords(image, loss))
}

function lossRecords(image: MetadataImage, loss: JobLoss): MetadataRecord[] {
  // An abandoned queue reports the same jobs again when it finds that they are gone.
  if (loss.cause !== 'letter-deleted' && covers(findJobLoss(image, { ...loss, cause: 'abandoned' }), loss)) return []
  const known = findJobLoss(image, loss)
  if (known === undefined) return additionRecords(jobLosses(image), loss)
  if (known.acknowledged) return [storeJobLossRecord(loss)]
  if (covers(known, loss)) return []
  const fromOffset = Math.min(known.fromOffset, loss.fromOffset)
  return [storeJobLossRecord({ ...loss, fromOffset, toOffset: Math.max(known.toOffset, loss.toOffset) })]
}

function covers(known: JobLoss | undefined, loss: JobLoss): boolean {
  return known !== undefined && known.fromOffset <= loss.fromOffset && known.toOffset >= loss.toOffset
}

/** Only acknowledged losses are removed to make room. */
function additionRecords(known: readonly JobLoss[], loss: JobLoss): MetadataRecord[] {
  if (isWithinLimit([...known, loss])) return [storeJobLossRecord(loss)]
  const hasRoom = isWithinLimit([...known.filter(({ acknowledged }) => !acknowledged), loss])
  return [
    ...known.filter(({ acknowledged }) => acknowledged).map(removeJobLossRecord),
    storeJobLossRecord(hasRoom ? loss : { ...loss, ...FURTHER_LOSSES })
  ]
}

function isWithinLimit(losses: readonly JobLoss[]): boolean {
  const nameBytes = losses.reduce((sum, { topic, group }) => sum + topic.length + Buffer.byteLength(group), 0)
  return nameBytes + losses.length * LOSS_OVERHEAD_BYTES <= LOSSES_BYTES_MAX
}

export interface AcknowledgeJobLosses extends JobLossFilter {
  readonly kind: 'acknowledgeJobLosses'
}

export function acknowledgeJobLosses(
  image: MetadataImage,
  command: AcknowledgeJobLosses
): CommandResult<{ readonly acknowledged: number }> {
  const records = jobLosses(image)
    .filter((loss) => !loss.acknowledged && isJobLossSelected(loss, command))
    .map((loss) => storeJobLossRecord({ ...loss, acknowledged: true }))
  return accept({ acknowledged: records.length }, records)
}
