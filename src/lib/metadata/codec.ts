// Encodes and decodes metadata records, driven by a table of record kinds and their fields. Also packs records into
// Raft entries.
//
// A record consists of its kind (1 byte), its version (1 byte), and its fields in table order. Kind numbers are never
// reused. An older release rejects a kind or version that it does not know, so each kind has a `level`, which is the
// lowest feature level at which it may be written. The active controller proposes no record above the finalized level.
// To add a field, append it as `extended`. A record that does not set it is still written in the previous version.

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import type { BackupState, BackupUpkeep, RoundRef } from './backup.ts'
import { RELEASE_VERSION } from '../base/release.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES, type Acl } from './acl.ts'
import { NEWEST_FEATURE_LEVEL } from './feature-level.ts'
import {
  SOURCE_REGISTRY,
  type MirrorRegistry,
  type MirrorSecrets,
  type MirrorSettings,
  type MirrorSource,
  type MirrorStop,
  type NameFilter
} from './mirror.ts'
import type {
  BrokerIntent,
  ConfigScope,
  DisplacedReplica,
  MetadataRecord,
  RecordKind,
  ScramMechanism,
  UncleanElection,
  UnverifiedElection
} from './records.ts'
import type { StoredRef, TierHead } from './remote.ts'
import type { RestoreOptions } from './restore.ts'

/**
 * Thrown when metadata cannot be read because it is corrupt or was written by a newer release. The node cannot continue
 * without it.
 */
export class MetadataCodecError extends Error {
  readonly code: 'UNKNOWN_KIND' | 'UNKNOWN_VERSION' | 'MALFORMED'
  constructor(code: MetadataCodecError['code'], message: string) {
    super(message)
    this.name = 'MetadataCodecError'
    this.code = code
  }
}

interface MetadataFieldCodec<T> {
  write(to: ByteWriter, value: T): void
  read(from: ByteReader): T
  /** The first record version that has this field. When an older version is read, the field is set to `absent`. */
  readonly since?: number
  readonly absent?: T
  /** How many versions after the schema's the field was added. That version is written only when a field needs it. */
  readonly extension?: number
}

/** A 32-bit integer of at least −1, used for ids, partition numbers and partition epochs. */
const int: MetadataFieldCodec<number> = {
  write: (to, value) => {
    to.varint(value)
  },
  read: (from) => from.varint()
}
const offset: MetadataFieldCodec<number> = {
  write: (to, value) => {
    to.varlong(value)
  },
  read: (from) => from.varlong()
}
const flag: MetadataFieldCodec<boolean> = {
  write: (to, value) => {
    to.int8(value ? 1 : 0)
  },
  read: (from) => {
    const byte = from.uint8()
    if (byte > 1) from.fail(`invalid boolean ${byte}: expected 0 or 1`)
    return byte === 1
  }
}
const text: MetadataFieldCodec<string> = {
  write: (to, value) => {
    to.string(value)
  },
  read: (from) => from.string()
}
let lastTopicId = ''
/** Reuses the previous topic id string if it is equal, since thousands of consecutive records may share a topic. */
const topicId: MetadataFieldCodec<string> = { ...text, read: (from) => (lastTopicId = from.stringLike(lastTopicId)) }
/** A string whose length is limited only by the size of a Raft entry. */
const longText: MetadataFieldCodec<string> = {
  write: (to, value) => {
    const bytes = Buffer.from(value)
    to.uvarint(bytes.length)
    to.bytes(bytes)
  },
  read: (from) => from.utf8(from.uvarint())
}
/** The decoded bytes are a copy. */
const blob: MetadataFieldCodec<Uint8Array> = {
  write: (to, value) => {
    to.uvarint(value.length)
    to.bytes(value)
  },
  read: (from) => new Uint8Array(from.bytes(from.uvarint()))
}
const NO_IDS: readonly number[] = []
const ids: MetadataFieldCodec<readonly number[]> = {
  write: (to, value) => {
    to.uvarint(value.length)
    for (const id of value) to.varint(id)
  },
  read: (from) => {
    const count = from.count(from.uvarint(), 1)
    if (count === 0) return NO_IDS
    const read = new Array<number>(count)
    for (let index = 0; index < count; index++) read[index] = from.varint()
    return read
  }
}
const restoreOptions: MetadataFieldCodec<RestoreOptions> = {
  write: (to, { acceptsLoss, downloadedTopics }) => {
    flag.write(to, acceptsLoss)
    listOf(text).write(to, downloadedTopics)
  },
  read: (from) => ({ acceptsLoss: flag.read(from), downloadedTopics: listOf(text).read(from) })
}
const uncleanElection: MetadataFieldCodec<UncleanElection> = {
  write: (to, { leaderEpoch, overruled }) => {
    int.write(to, leaderEpoch)
    ids.write(to, overruled)
  },
  read: (from) => ({ leaderEpoch: int.read(from), overruled: ids.read(from) })
}
const unverifiedElection: MetadataFieldCodec<UnverifiedElection> = {
  write: (to, { endOffset, leaderEpoch, uncompared, witnesses }) => {
    int.write(to, leaderEpoch)
    offset.write(to, endOffset)
    ids.write(to, uncompared)
    ids.write(to, witnesses)
  },
  read: (from) => ({
    leaderEpoch: int.read(from),
    endOffset: offset.read(from),
    uncompared: ids.read(from),
    witnesses: ids.read(from)
  })
}
const scope: MetadataFieldCodec<ConfigScope> = {
  write: (to, value) => {
    flag.write(to, value === 'broker')
  },
  read: (from) => (flag.read(from) ? 'broker' : 'topic')
}
const mechanism: MetadataFieldCodec<ScramMechanism> = {
  write: (to, value) => {
    flag.write(to, value === 'SCRAM-SHA-512')
  },
  read: (from) => (flag.read(from) ? 'SCRAM-SHA-512' : 'SCRAM-SHA-256')
}
const nullableText: MetadataFieldCodec<string | null> = {
  write: (to, value) => {
    flag.write(to, value !== null)
    if (value !== null) to.string(value)
  },
  read: (from) => (flag.read(from) ? from.string() : null)
}
/** Returns a field that encodes an enum name as its one-byte code from `numbers`. */
function named<Name extends string>(numbers: Readonly<Record<Name, number>>): MetadataFieldCodec<Name> {
  const names = new Map(Object.entries<number>(numbers).map(([name, number]) => [number, name as Name]))
  return {
    write: (to, value) => {
      to.int8(numbers[value])
    },
    read: (from) => {
      const number = from.uint8()
      const name = names.get(number)
      if (name === undefined) from.fail(`invalid enum value ${number}: expected one of ${[...names.keys()].join(', ')}`)
      return name ?? names.values().next().value!
    }
  }
}
const brokerIntent = named({ drain: 0, decommission: 1, 'decommission-stopping': 2, standby: 3 })
function optional<T>(field: MetadataFieldCodec<T>): MetadataFieldCodec<T | undefined> {
  return {
    write: (to, value) => {
      flag.write(to, value !== undefined)
      if (value !== undefined) field.write(to, value)
    },
    read: (from) => (flag.read(from) ? field.read(from) : undefined)
  }
}

function listOf<T>(field: MetadataFieldCodec<T>): MetadataFieldCodec<readonly T[]> {
  return {
    write: (to, values) => {
      to.uvarint(values.length)
      for (const value of values) field.write(to, value)
    },
    read: (from) => Array.from({ length: from.count(from.uvarint(), 1) }, () => field.read(from))
  }
}

/** Returns a field that consists of `fields`, in their order. It has no version of its own. */
function struct<T>(fields: { readonly [Name in keyof T]: MetadataFieldCodec<T[Name]> }): MetadataFieldCodec<T> {
  const names = Object.keys(fields) as (keyof T)[]
  return {
    write: (to, value) => {
      for (const name of names) fields[name].write(to, value[name])
    },
    read: (from) => Object.fromEntries(names.map((name) => [name, fields[name].read(from)])) as T
  }
}
const displacedReplicas = listOf(struct<DisplacedReplica>({ brokerId: int, directoryId: text, epochs: listOf(offset) }))
const mirrorSecrets = struct<MirrorSecrets>({ password: longText, token: longText, key: longText })
const nameFilter = struct<NameFilter>({ include: listOf(text), exclude: listOf(text) })
const objectRef = struct<StoredRef>({ key: text, bytes: int, crc: offset })
const round = struct<RoundRef>({ sequence: offset, key: text, timeMs: offset })
const backup = struct<Omit<BackupState, 'upkeep'>>({
  archiveId: text,
  latest: round,
  newest: optional(round),
  floor: optional(round)
})
const backupUpkeep = struct<BackupUpkeep>({
  createdMs: offset,
  nextFloorSequence: offset,
  damagedKeys: listOf(text),
  olderKeys: listOf(text),
  omittedSequence: offset,
  olderOmittedSequence: offset,
  suspectKeys: listOf(text),
  scanCursor: text,
  scanStartMs: offset
})
const tierHead = struct<Omit<TierHead, 'isBackupOnly' | 'basis'>>({
  sequence: offset,
  root: optional(objectRef),
  startOffset: offset,
  endOffset: offset,
  lastEpoch: int,
  bytes: offset,
  maxTimestamp: offset,
  discardedOffset: offset
})

/** A finalized feature level. A node must not continue once the cluster uses a level that the node does not support. */
const supportedLevel: MetadataFieldCodec<number> = {
  ...int,
  read: (from) => {
    const level = from.varint()
    if (level <= NEWEST_FEATURE_LEVEL) return level
    throw new MetadataCodecError(
      'UNKNOWN_VERSION',
      `the cluster has finalized feature level ${level}, but release ${RELEASE_VERSION} supports only levels up to ` +
        `${NEWEST_FEATURE_LEVEL}; start this node with a newer release`
    )
  }
}

function since<T>(version: number, field: MetadataFieldCodec<T>, absent: T): MetadataFieldCodec<T> {
  return { ...field, since: version, absent }
}

function extended<T>(field: MetadataFieldCodec<T>, extension = 1): MetadataFieldCodec<T | undefined> {
  return { ...optional(field), extension }
}

function intentLevel({ intent }: { readonly intent?: BrokerIntent }): number {
  if (intent === 'standby') return 4
  return intent === undefined ? 1 : 3
}

function partitionLevel(record: RecordBody<'partitionChange'>): number {
  const { displaced, eligible, isLeaderRequested, unclean, unverified } = record
  if ((displaced ?? isLeaderRequested) !== undefined) return 4
  return (eligible ?? unclean ?? unverified) === undefined ? 1 : 3
}

function aclLevel({ resourceType }: Acl): number {
  return resourceType === 'SUBJECT' ? 3 : 1
}

type RecordBody<K extends RecordKind> = Omit<Extract<MetadataRecord, { kind: K }>, 'kind'>
type FieldCodecs<K extends RecordKind> = {
  readonly [Name in keyof Required<RecordBody<K>>]: MetadataFieldCodec<RecordBody<K>[Name]>
}
interface Schema<K extends RecordKind> {
  readonly number: number
  readonly version: number
  /** The lowest feature level at which the record may be written. A function if that depends on the record's values. */
  readonly level: number | ((record: RecordBody<K>) => number)
  readonly fields: FieldCodecs<K>
}
type Schemas = { readonly [K in RecordKind]: Schema<K> }

const acl: { readonly [Name in keyof Acl]: MetadataFieldCodec<Acl[Name]> } = {
  resourceType: named(RESOURCE_TYPES),
  resourceName: text,
  patternType: named(PATTERN_TYPES),
  principal: text,
  host: text,
  operation: named(OPERATIONS),
  permission: named(PERMISSIONS)
}

const SCHEMAS: Schemas = {
  clusterId: {
    number: 1,
    version: 0,
    level: ({ clusterUuid }) => (clusterUuid === undefined ? 1 : 5),
    fields: { clusterId: text, clusterUuid: extended(text) }
  },
  featureLevel: { number: 17, version: 0, level: 2, fields: { level: supportedLevel } },
  topic: { number: 2, version: 0, level: 1, fields: { topicId, name: text } },
  partition: {
    number: 3,
    version: 0,
    level: partitionLevel,
    fields: {
      topicId,
      partition: int,
      replicas: ids,
      isr: ids,
      leader: int,
      leaderEpoch: int,
      partitionEpoch: int,
      adding: ids,
      removing: ids,
      leaderRecovering: flag,
      eligible: extended(ids),
      unclean: extended(uncleanElection),
      unverified: extended(unverifiedElection),
      displaced: extended(displacedReplicas, 2),
      isLeaderRequested: extended(flag, 3)
    }
  },
  partitionChange: {
    number: 4,
    version: 0,
    level: partitionLevel,
    fields: {
      topicId,
      partition: int,
      partitionEpoch: int,
      isr: optional(ids),
      leader: optional(int),
      leaderRecovering: optional(flag),
      replicas: optional(ids),
      adding: optional(ids),
      removing: optional(ids),
      eligible: extended(ids),
      unclean: extended(uncleanElection),
      unverified: extended(unverifiedElection),
      displaced: extended(displacedReplicas, 2),
      isLeaderRequested: extended(flag, 3)
    }
  },
  queueMove: { number: 21, version: 0, level: 2, fields: { topicId, partition: int, replicas: ids } },
  cancelQueuedMove: { number: 22, version: 0, level: 2, fields: { topicId, partition: int } },
  jobTopic: { number: 25, version: 0, level: 3, fields: { topicId } },
  internalTopic: { number: 50, version: 0, level: 4, fields: { topicId } },
  letterTopic: { number: 60, version: 0, level: 4, fields: { topicId } },
  purgedExcluded: { number: 61, version: 0, level: 4, fields: { topicId } },
  schedule: {
    number: 62,
    version: 0,
    level: 5,
    fields: {
      topicId,
      name: text,
      id: text,
      cron: text,
      timeZone: text,
      everyMs: offset,
      value: blob,
      isPaused: flag,
      settledMs: offset,
      lastTickMs: offset
    }
  },
  scheduleTick: { number: 63, version: 0, level: 5, fields: { topicId, name: text, tickMs: offset } },
  removeSchedule: { number: 64, version: 0, level: 5, fields: { topicId, name: text } },
  checkedEpochs: { number: 33, version: 0, level: 3, fields: { topicId, epochs: ids } },
  removeTopic: { number: 5, version: 0, level: 1, fields: { topicId } },
  retainTopic: {
    number: 34,
    version: 0,
    level: 3,
    fields: {
      topicId,
      deletedOffset: offset,
      deletedMs: offset,
      expiresMs: offset,
      nextProducerId: offset,
      aclHash: text,
      discardedBy: ids
    }
  },
  deletedPartition: {
    number: 51,
    version: 0,
    level: 4,
    fields: { topicId, partition: int, eligible: ids, displaced: displacedReplicas }
  },
  undeleteTopic: { number: 35, version: 0, level: 3, fields: { topicId } },
  purgeTopic: { number: 36, version: 0, level: 3, fields: { topicId } },
  missedMarker: {
    number: 37,
    version: 0,
    level: ({ joinedEpochs }) => (joinedEpochs === undefined ? 3 : 4),
    fields: {
      topicId,
      producerId: offset,
      producerEpoch: int,
      coordinatorEpoch: int,
      isCommitted: flag,
      partitions: ids,
      leaderEpoch: int,
      joinedEpochs: extended(ids)
    }
  },
  config: { number: 6, version: 0, level: 1, fields: { scope, name: text, key: text, value: nullableText } },
  brokerFile: { number: 19, version: 0, level: 2, fields: { brokerId: int, key: text, value: nullableText } },
  groupConfig: { number: 20, version: 0, level: 2, fields: { group: text, key: text, value: nullableText } },
  registerBroker: {
    number: 7,
    version: 1,
    level: intentLevel,
    fields: {
      brokerId: int,
      brokerEpoch: offset,
      incarnationId: text,
      address: text,
      httpAddress: text,
      rack: text,
      directoryId: text,
      kafkaAddress: since(1, text, ''),
      intent: extended(brokerIntent)
    }
  },
  brokerChange: {
    number: 8,
    version: 0,
    level: intentLevel,
    fields: {
      brokerId: int,
      brokerEpoch: offset,
      fenced: optional(flag),
      draining: optional(flag),
      intent: extended(brokerIntent)
    }
  },
  brokerHost: { number: 26, version: 0, level: 3, fields: { brokerId: int, brokerEpoch: offset, hostId: text } },
  brokerLineage: {
    number: 49,
    version: 0,
    level: 4,
    fields: { brokerId: int, brokerEpoch: offset, directoryEpoch: offset, isCleanStart: flag }
  },
  unregisterBroker: { number: 9, version: 0, level: 1, fields: { brokerId: int, brokerEpoch: offset } },
  producerIds: { number: 10, version: 0, level: 1, fields: { nextProducerId: offset } },
  request: { number: 11, version: 0, level: 1, fields: { requestId: text, command: text, reply: longText } },
  credential: {
    number: 12,
    version: 0,
    level: 1,
    fields: { user: text, mechanism, iterations: int, salt: text, storedKey: text, serverKey: text }
  },
  removeCredential: { number: 13, version: 0, level: 1, fields: { user: text, mechanism } },
  acl: { number: 14, version: 0, level: aclLevel, fields: acl },
  removeAcl: { number: 15, version: 0, level: aclLevel, fields: acl },
  quota: { number: 16, version: 0, level: 1, fields: { entity: text, key: text, value: nullableText } },
  mirror: {
    number: 27,
    version: 0,
    level: ({ awaitsSchemas, checksRegistry, mayCopyAllAcls, registry, saslExtensions }) =>
      (awaitsSchemas ?? checksRegistry ?? mayCopyAllAcls ?? saslExtensions) === undefined &&
      registry?.url !== SOURCE_REGISTRY.url
        ? 3
        : 4,
    fields: {
      name: text,
      id: offset,
      state: named({ active: 0, paused: 1, promoted: 2 }),
      sourceClusterId: text,
      source: struct<MirrorSource>({
        addresses: listOf(text),
        tls: flag,
        ca: longText,
        cert: longText,
        skipHostnameCheck: flag,
        mechanism: text,
        username: longText,
        tokenEndpoint: longText,
        scope: longText
      }),
      secrets: mirrorSecrets,
      sourceVersion: int,
      settings: struct<MirrorSettings>({
        topics: nameFilter,
        groups: nameFilter,
        copyAcls: flag,
        bytesPerSecond: offset,
        replicationFactor: int
      }),
      registry: extended(
        struct<MirrorRegistry>({
          url: longText,
          username: longText,
          ca: longText,
          cert: longText,
          secrets: mirrorSecrets
        })
      ),
      saslExtensions: extended(longText, 2),
      awaitsSchemas: extended(flag, 3),
      mayCopyAllAcls: extended(flag, 4),
      followsByDefault: extended(flag, 5),
      checksRegistry: extended(flag, 6)
    }
  },
  mirrorManager: { number: 28, version: 0, level: 3, fields: { name: text, brokerId: int, epoch: offset } },
  promotedName: { number: 29, version: 0, level: 3, fields: { name: text, topic: text } },
  copiedAcl: {
    number: 30,
    version: 0,
    level: ({ name }) => (name === '' ? 4 : 3),
    fields: { name: text, aclKey: longText }
  },
  removeMirror: {
    number: 31,
    version: 0,
    level: ({ orphansAcls }) => (orphansAcls === undefined ? 3 : 4),
    fields: { name: text, orphansAcls: extended(flag) }
  },
  topicMirror: {
    number: 32,
    version: 0,
    level: ({ promotedEnds, purgeMarks }) => ((promotedEnds ?? purgeMarks) === undefined ? 3 : 4),
    fields: {
      topicId,
      name: text,
      sourceTopicId: text,
      startOffsets: listOf(offset),
      state: named({ copying: 0, stopped: 1, promoted: 2 }),
      stop: optional(struct<MirrorStop>({ code: text, reason: text })),
      generation: int,
      promotedEpochs: ids,
      promotedEnd: optional(offset),
      wasForced: optional(flag),
      purgeMarks: extended(ids),
      promotedEnds: extended(listOf(offset), 2)
    }
  },
  archive: {
    number: 38,
    version: 0,
    level: 3,
    fields: {
      id: text,
      url: text,
      state: named({ current: 0, retired: 1, 'rolled-back': 2, foreign: 3 }),
      generation: int,
      nextSequence: optional(offset)
    }
  },
  backupHead: {
    number: 55,
    version: 0,
    level: 4,
    fields: {
      topicId,
      partition: int,
      head: tierHead,
      basis: optional(struct<NonNullable<TierHead['basis']>>({ endOffset: offset, lastEpoch: int }))
    }
  },
  tierHead: { number: 39, version: 0, level: 3, fields: { topicId, partition: int, head: tierHead } },
  purgeTier: { number: 40, version: 0, level: 3, fields: { topicId, metadataOffset: offset } },
  removeTier: { number: 41, version: 0, level: 3, fields: { topicId } },
  backup: {
    number: 42,
    version: 0,
    level: ({ upkeep }) => (upkeep === undefined ? 3 : 4),
    fields: { state: optional(backup), upkeep: extended(backupUpkeep) }
  },
  origin: { number: 23, version: 0, level: 2, fields: { timeMs: offset, json: longText } },
  restore: {
    number: 44,
    version: 0,
    level: ({ isTiered, options }) => (options === undefined && isTiered === undefined ? 3 : 4),
    fields: {
      url: text,
      archiveId: text,
      pointSequence: offset,
      pointTimeMs: offset,
      topics: listOf(text),
      state: named({ metadata: 0, records: 1, done: 2 }),
      steps: int,
      epochBase: offset,
      options: extended(restoreOptions),
      isTiered: extended(flag, 2)
    }
  },
  topicRestore: {
    number: 45,
    version: 0,
    level: 3,
    fields: { topicId, leaderEpoch: int, startOffsets: listOf(offset), endOffsets: listOf(offset) }
  },
  topicSource: {
    number: 52,
    version: 0,
    level: 4,
    fields: {
      topicId,
      sourceTopicId: text,
      archiveId: text,
      pointSequence: offset,
      pointTimeMs: offset,
      acceptsLoss: flag,
      isDone: flag
    }
  },
  topicRollback: {
    number: 66,
    version: 0,
    level: 5,
    fields: { topicId, replacedTopicId: text, formerIds: listOf(text), startedAtMs: offset, isPending: flag }
  },
  restoreGap: {
    number: 53,
    version: 0,
    level: 4,
    fields: { topicId, partition: int, fromOffset: offset, toOffset: offset }
  },
  schemaIdSkips: { number: 48, version: 0, level: 3, fields: { count: int } },
  schemaPredecessor: { number: 54, version: 0, level: 4, fields: { clusterId: text } },
  history: {
    number: 24,
    version: 0,
    level: 2,
    fields: { id: offset, ordinal: offset, timeMs: offset, type: text, json: longText }
  }
}

/** All record kinds. */
export const RECORD_KINDS = Object.keys(SCHEMAS) as readonly RecordKind[]

/** Returns the lowest feature level at which `record` may be written. */
export function featureLevelOf(record: MetadataRecord): number {
  const { level } = SCHEMAS[record.kind]
  return typeof level === 'number' ? level : (level as (record: MetadataRecord) => number)(record)
}

/** A record schema without the static types that tie each field to its record kind. */
interface LooseSchema {
  readonly kind: RecordKind
  readonly number: number
  readonly version: number
  readonly fields: readonly (readonly [string, MetadataFieldCodec<unknown>])[]
  /** The `extended` fields, oldest first. */
  readonly extensions: readonly { readonly name: string; readonly extension: number }[]
}
const SCHEMA_BY_KIND = new Map<RecordKind, LooseSchema>(
  RECORD_KINDS.map((kind) => {
    const { number, version } = SCHEMAS[kind]
    const fields = Object.entries(SCHEMAS[kind].fields as Record<string, MetadataFieldCodec<unknown>>)
    const extensions = fields.flatMap(([name, { extension }]) => (extension === undefined ? [] : [{ name, extension }]))
    return [kind, { kind, number, version, fields, extensions }]
  })
)
const SCHEMA_BY_NUMBER = new Map([...SCHEMA_BY_KIND.values()].map((schema) => [schema.number, schema]))

/** Encodes a record. Throws RangeError if a string exceeds 32,767 bytes, so callers must validate external input. */
export function encodeRecord(record: MetadataRecord): Uint8Array {
  return encodeRecords([record])[0]!
}

/** Encodes records as views of one shared buffer, since allocating a buffer per record costs more than encoding it. */
export function encodeRecords(records: Iterable<MetadataRecord>): readonly Uint8Array[] {
  const to = new ByteWriter()
  const ends = [0]
  for (const record of records) {
    writeRecord(to, record)
    ends.push(to.length)
  }
  const bytes = to.finish()
  return ends.slice(1).map((end, index) => bytes.subarray(ends[index], end))
}

/** Like `joinRecords(encodeRecords(records))`, but retains no object per record. */
export function encodeJoined(records: Iterable<MetadataRecord>): Uint8Array {
  const to = new ByteWriter()
  const one = new ByteWriter()
  for (const record of records) {
    one.clear()
    writeRecord(one, record)
    to.uvarint(one.length)
    to.bytes(one.finish())
  }
  return to.finish()
}

function writeRecord(to: ByteWriter, record: MetadataRecord): void {
  const schema = SCHEMA_BY_KIND.get(record.kind)!
  const values = record as unknown as Readonly<Record<string, unknown>>
  const extension = schema.extensions.findLast(({ name }) => values[name] !== undefined)?.extension ?? 0
  to.int8(schema.number)
  to.int8(schema.version + extension)
  for (const [name, field] of schema.fields) if ((field.extension ?? 0) <= extension) field.write(to, values[name])
}

/** Decodes a record. The result does not reference `bytes`. Throws MetadataCodecError if the record is unreadable. */
export function decodeRecord(bytes: Uint8Array): MetadataRecord {
  const from = new ByteReader(bytes)
  const number = from.uint8()
  const version = from.uint8()
  if (from.fault !== undefined) throw new MetadataCodecError('MALFORMED', `malformed metadata record: ${from.fault}`)
  const schema = SCHEMA_BY_NUMBER.get(number)
  if (schema === undefined) {
    throw new MetadataCodecError(
      'UNKNOWN_KIND',
      `unknown metadata record kind ${number}; it may have been written by a newer release`
    )
  }
  const newest = schema.version + (schema.extensions.at(-1)?.extension ?? 0)
  if (version > newest) {
    throw new MetadataCodecError(
      'UNKNOWN_VERSION',
      `metadata record ${schema.kind} has version ${version}, but this release supports up to ${newest}`
    )
  }
  const record: Record<string, unknown> = { kind: schema.kind }
  for (const [name, field] of schema.fields) {
    if (field.extension !== undefined && version < schema.version + field.extension) break
    const value = (field.since ?? 0) > version ? field.absent : field.read(from)
    if (value !== undefined) record[name] = value
  }
  const problem = from.fault ?? (from.remaining > 0 ? `${from.remaining} unexpected trailing bytes` : undefined)
  if (problem !== undefined)
    throw new MetadataCodecError('MALFORMED', `malformed metadata record ${schema.kind}: ${problem}`)
  return record as unknown as MetadataRecord
}

/** Returns the records of a Raft entry that brokers receive, which are all but its origin. */
export function recordsForBrokers(entry: Uint8Array): Uint8Array[] {
  const records = splitRecords(entry)
  return records[0]?.[0] === SCHEMAS.origin.number ? records.slice(1) : records
}

/** Joins encoded records into the data of one Raft entry or snapshot. An empty list yields an empty buffer. */
export function joinRecords(records: Iterable<Uint8Array>): Uint8Array {
  const to = new ByteWriter()
  for (const record of records) {
    to.uvarint(record.length)
    to.bytes(record)
  }
  return to.finish()
}

/** Reverses `joinRecords`. The records are views of `bytes`. Throws MetadataCodecError if the data is malformed. */
export function splitRecords(bytes: Uint8Array): Uint8Array[] {
  const from = new ByteReader(bytes)
  const records: Uint8Array[] = []
  while (from.fault === undefined && from.remaining > 0) records.push(from.bytes(from.uvarint()))
  if (from.fault !== undefined) throw new MetadataCodecError('MALFORMED', `malformed metadata records: ${from.fault}`)
  return records
}

/** Returns the first byte of the encoded records of one kind. */
export function kindNumber(kind: RecordKind): number {
  return SCHEMAS[kind].number
}
