// Decodes the key and the value of a job, whose content may be only the beginning of its record.

import { WeirError } from '../../lib/base/error-code.ts'
import type { DecodedRecord, DecodeResult, RecordDecoder, RecordPart } from '../schema/decoder-types.ts'
import { readFrame } from '../schema/framing.ts'
import type { JobContent, QueueJob } from './job-types.ts'

const PARTS = ['key', 'value'] as const

/** If `content` comes from a list, pass `describeJob`, which is called only if decoding needs more of the record. */
export async function decodeJob(
  decoder: RecordDecoder,
  topic: string,
  content: JobContent,
  describeJob?: () => Promise<QueueJob>
): Promise<DecodedRecord> {
  const needsMore =
    content.headersTruncated || PARTS.some((part) => isTruncated(content, part) && readFrame(content, part))
  const described = needsMore ? await describeJob?.().catch(ignoreWeirError) : undefined
  const longest = described?.content ?? content
  const { key, value } = await decoder.decode({ ...longest, topic })
  return { key: unlessTruncated(key, longest, 'key'), value: unlessTruncated(value, longest, 'value') }
}

function isTruncated(content: JobContent, part: RecordPart): boolean {
  return (content[part]?.length ?? 0) < content[`${part}Bytes`]
}

/** The beginning of a Protobuf message can be a valid message, which lacks the later fields. */
function unlessTruncated(result: DecodeResult, content: JobContent, part: RecordPart): DecodeResult {
  if (result.status === 'plain' || !isTruncated(content, part)) return result
  if (result.status === 'failed' && result.problem !== 'invalid-payload') return result
  const reason = `only ${content[part]?.length} of ${content[`${part}Bytes`]} bytes are available; read the record from its topic`
  return { status: 'failed', schemaId: result.schemaId, problem: 'invalid-payload', reason }
}

/** The job may have finished since it was listed. */
function ignoreWeirError(error: unknown): undefined {
  if (!(error instanceof WeirError)) throw error
  return undefined
}
