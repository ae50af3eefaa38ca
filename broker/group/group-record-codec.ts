// Encodes and decodes the records of `__consumer_offsets` in Kafka's format. The version number at the start of a key
// identifies the record type. The version number at the start of a value determines which fields follow.

import { ByteReader } from '../../src/lib/base/bytes.ts'
import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import {
  bytes,
  int32,
  int64,
  int8,
  list,
  string,
  struct,
  uuid,
  NO_UUID,
  WEIR_TAG,
  type Shape
} from '../../src/lib/kafka/schema.ts'
import { readFields, writeVersioned } from '../coordinator/record-bytes.ts'
import type { RecordCodec } from '../coordinator/shard.ts'
import type { GroupRecord } from './group-records.ts'
import { SHARE_RECORD_FORMATS } from './share/share-records.ts'

type GroupRecordKind = GroupRecord['kind']
type GroupRecordFields = Readonly<Record<string, unknown>>

export interface RecordFormat {
  readonly kind: GroupRecordKind
  /** The key versions that identify this record type. The last one is used for writing. */
  readonly keys: readonly number[]
  readonly key: Shape
  /** `latest` is the highest value version that can be read, and `written` is the version used for writing. */
  readonly latest: number
  readonly written: number
  readonly flexibleFrom: number
  readonly value: Shape
}

const topicPartitions = list({ topicId: uuid, partitions: list(int32) })
const ofGroup = { group: string }
const ofMember = { group: string, memberId: string }

/** The record types that Kafka defines. */
export const RECORD_FORMATS: readonly RecordFormat[] = [
  {
    kind: 'offset',
    keys: [0, 1],
    key: { group: string, topic: string, partition: int32 },
    latest: 4,
    written: 4,
    flexibleFrom: 4,
    value: {
      offset: int64,
      leaderEpoch: int32.from(3).or(-1),
      metadata: string,
      commitTimestamp: int64,
      expireTimestamp: int64.from(1).to(1).or(-1),
      topicId: uuid.from(4).tagged(0),
      provisionalSinceMs: int64.from(4).tagged(WEIR_TAG)
    }
  },
  {
    kind: 'classicGroup',
    keys: [2],
    key: ofGroup,
    latest: 4,
    written: 3,
    flexibleFrom: 4,
    value: {
      protocolType: string,
      generation: int32,
      protocol: string.nullable(),
      leader: string.nullable(),
      currentStateTimestamp: int64.from(2).or(-1),
      members: list({
        memberId: string,
        groupInstanceId: string.from(3).nullable(),
        clientId: string,
        clientHost: string,
        rebalanceTimeout: int32.from(1).or(-1),
        sessionTimeout: int32,
        subscription: bytes,
        assignment: bytes
      })
    }
  },
  {
    kind: 'groupEpoch',
    keys: [3],
    key: ofGroup,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: {
      epoch: int32,
      metadataHash: int64.tagged(0),
      emptySinceMs: int64.tagged(WEIR_TAG),
      restoreEpoch: int64.tagged(WEIR_TAG + 1),
      outsideFetches: list({ clientId: string, topicId: uuid }).tagged(WEIR_TAG + 2)
    }
  },
  {
    kind: 'partitionMetadata',
    keys: [4],
    key: ofGroup,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: {
      topics: list({
        topicId: uuid,
        topicName: string,
        numPartitions: int32,
        partitionMetadata: list({ partition: int32, racks: list(string) })
      })
    }
  },
  {
    kind: 'member',
    keys: [5],
    key: ofMember,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: {
      instanceId: string.nullable(),
      rackId: string.nullable(),
      clientId: string,
      clientHost: string,
      subscribedTopicNames: list(string),
      subscribedTopicRegex: string.nullable(),
      rebalanceTimeoutMs: int32.or(-1),
      serverAssignor: string.nullable(),
      classicMemberMetadata: struct({
        sessionTimeoutMs: int32,
        supportedProtocols: list({ name: string, metadata: bytes })
      })
        .nullable()
        .tagged(0),
      fetchedTopicIds: list(uuid).tagged(WEIR_TAG)
    }
  },
  {
    kind: 'targetAssignmentEpoch',
    keys: [6],
    key: ofGroup,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: { assignmentEpoch: int32 }
  },
  {
    kind: 'targetAssignment',
    keys: [7],
    key: ofMember,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: { topicPartitions }
  },
  {
    kind: 'currentAssignment',
    keys: [8],
    key: ofMember,
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: {
      memberEpoch: int32,
      previousMemberEpoch: int32,
      state: int8,
      assignedPartitions: topicPartitions,
      partitionsPendingRevocation: topicPartitions
    }
  },
  {
    kind: 'regularExpression',
    keys: [16],
    key: { group: string, regularExpression: string },
    latest: 0,
    written: 0,
    flexibleFrom: 0,
    value: { topics: list(string), version: int64, timestamp: int64 }
  }
]

const ALL_FORMATS: readonly RecordFormat[] = [...RECORD_FORMATS, ...SHARE_RECORD_FORMATS]
const byKind = new Map(ALL_FORMATS.map((format) => [format.kind, format]))
const byKey = new Map(ALL_FORMATS.flatMap((format) => format.keys.map((version) => [version, format])))

/**
 * The only version of the committed offset record that can store a client-specified retention time. Kafka's format for
 * this version has no topic id, so Weir appends one. Kafka and earlier Weir releases ignore bytes after the last field.
 */
const RETENTION_VERSION = 1
const TOPIC_ID_SUFFIX = { topicId: uuid }
const OFFSET_WITH_SUFFIX = { ...byKind.get('offset')!.value, ...TOPIC_ID_SUFFIX }

/** The byte that is appended to a committed offset if `isCopied` is set. */
const COPIED_SUFFIX = 1
/** Is appended instead if `lastCopiedOffset` is set. */
const LAST_COPIED_SUFFIX = { lastCopiedOffset: int64 }
const LAST_COPIED_BYTES = 8

/** The format in which `regexSubscriber` is appended to a member record. The suffix is versioned and uses UTF-8. */
const SUBSCRIBER_SUFFIX = { type: bytes, name: bytes, host: bytes }
const SUBSCRIBER_VERSION = 0

/** The default values of tagged fields, which apply when a record omits the field. */
const ABSENT: Readonly<Partial<Record<GroupRecordKind, GroupRecordFields>>> = {
  offset: { topicId: '' },
  groupEpoch: { metadataHash: 0 },
  member: { classicMemberMetadata: null }
}

/** The record types that have byte fields, which are decoded as views into the source buffer. */
const HAVE_BYTES: ReadonlySet<GroupRecordKind> = new Set(['classicGroup', 'member', 'shareState', 'sharePage'])

export const recordCodec: RecordCodec<GroupRecord> = {
  encode: (record) => {
    const format = byKind.get(record.kind)!
    return {
      key: writeVersioned(format.keys.at(-1)!, format.key, record, false),
      value: record.value === null ? null : encodeValue(format, record.value as GroupRecordFields)
    }
  },
  decode: (keyBytes, valueBytes) => {
    const keyReader = new ByteReader(keyBytes)
    const format = byKey.get(keyReader.int16())
    if (format === undefined && keyReader.fault === undefined) return ok(undefined)
    const key: Record<string, unknown> = format === undefined ? {} : readFields(format.key, 0, false, keyReader)
    if (format === undefined || keyReader.fault !== undefined) return corruptRecord('key', keyReader)
    key['kind'] = format.kind
    key['value'] = null
    if (valueBytes === null) return ok(key as unknown as GroupRecord)
    // Copy the value, so that the byte fields that a group retains do not keep the whole batch in memory.
    const reader = new ByteReader(HAVE_BYTES.has(format.kind) ? new Uint8Array(valueBytes) : valueBytes)
    const version = reader.int16()
    if (version < 0 || version > format.latest) {
      reader.fail(`unsupported version ${version} of ${format.kind}, expected 0 to ${format.latest}`)
    }
    const value =
      reader.fault !== undefined ? {} : readFields(format.value, version, version >= format.flexibleFrom, reader)
    if (format.kind === 'offset' && version === RETENTION_VERSION && reader.remaining > 0) {
      Object.assign(value, readFields(TOPIC_ID_SUFFIX, version, false, reader))
    }
    if (format.kind === 'offset' && version === format.written && reader.remaining === 1) {
      if (reader.int8() === COPIED_SUFFIX) Object.assign(value, { isCopied: true })
    }
    if (format.kind === 'offset' && version === format.written && reader.remaining === LAST_COPIED_BYTES) {
      Object.assign(value, readFields(LAST_COPIED_SUFFIX, version, false, reader))
    }
    if (format.kind === 'member' && reader.remaining > 0 && reader.int16() === SUBSCRIBER_VERSION) {
      Object.assign(value, { regexSubscriber: readSubscriber(reader) })
    }
    if (reader.fault !== undefined) return corruptRecord('value', reader)
    key['value'] = withAbsent(format.kind, value)
    return ok(key as unknown as GroupRecord)
  }
}

function encodeValue(
  { flexibleFrom, kind, value: shape, written }: RecordFormat,
  value: GroupRecordFields
): Uint8Array {
  if (kind === 'offset' && (value['expireTimestamp'] as number) >= 0) {
    return writeVersioned(RETENTION_VERSION, value['topicId'] === '' ? shape : OFFSET_WITH_SUFFIX, value, false)
  }
  const fields = writeVersioned(written, shape, withoutAbsent(kind, value), written >= flexibleFrom)
  if (value['isCopied'] === true) return Buffer.concat([fields, Uint8Array.of(COPIED_SUFFIX)])
  if (value['lastCopiedOffset'] !== undefined) {
    // The suffix has no version of its own.
    return Buffer.concat([fields, writeVersioned(0, LAST_COPIED_SUFFIX, value, false).subarray(2)])
  }
  const subscriber = value['regexSubscriber'] as Principal | undefined
  return subscriber === undefined ? fields : Buffer.concat([fields, writeSubscriber(subscriber)])
}

function writeSubscriber({ host = '', name, type }: Principal): Uint8Array {
  return writeVersioned(
    SUBSCRIBER_VERSION,
    SUBSCRIBER_SUFFIX,
    { type: Buffer.from(type), name: Buffer.from(name), host: Buffer.from(host) },
    false
  )
}

function readSubscriber(reader: ByteReader): Principal {
  const fields = readFields(SUBSCRIBER_SUFFIX, SUBSCRIBER_VERSION, false, reader)
  const text = (field: string) => Buffer.from((fields[field] ?? []) as Uint8Array).toString()
  return { type: text('type'), name: text('name'), ...(text('host') === '' ? {} : { host: text('host') }) }
}

/** Returns `fields` without the tagged fields that have their default value. */
function withoutAbsent(kind: GroupRecordKind, fields: GroupRecordFields): GroupRecordFields {
  const absent = ABSENT[kind]
  if (absent === undefined) return fields
  let written: Record<string, unknown> | undefined
  for (const name of Object.keys(absent)) {
    if (fields[name] !== absent[name] && fields[name] !== NO_UUID) continue
    written ??= { ...fields }
    written[name] = undefined
  }
  return written ?? fields
}

/** Sets the omitted tagged fields to their default values, modifying `fields` in place. */
function withAbsent(kind: GroupRecordKind, fields: Record<string, unknown>): GroupRecordFields {
  const absent = ABSENT[kind] ?? {}
  for (const name of Object.keys(absent)) if (fields[name] === undefined) fields[name] = absent[name]
  return fields
}

function corruptRecord(part: string, { fault }: ByteReader): Result<never> {
  return err('INVALID_RECORD', `corrupt group record ${part}: ${fault}`)
}
