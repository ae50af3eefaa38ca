// Random metadata records of every kind, and a small fixed image, for tests of metadata and controllers.

import type { MetadataRecord, RecordKind } from '../../../../../src/lib/metadata/records.ts'
import type { MirrorDefinition } from '../../../../../src/lib/metadata/mirror.ts'
import {
  aclKey,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
  type Acl
} from '../../../../../src/lib/metadata/acl.ts'
import { RECORD_KINDS } from '../../../../../src/lib/metadata/codec.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../../../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../../src/lib/metadata/image.ts'
import { MetadataDelta } from '../../../../../src/lib/metadata/delta.ts'
import { NO_TIER } from '../../../../../src/lib/metadata/remote.ts'

const DELETION = {
  deletedOffset: 5,
  deletedMs: 1_000,
  expiresMs: 2_000,
  nextProducerId: 7,
  aclHash: 'a',
  discardedBy: [1]
}

type Body<K extends RecordKind> = Omit<Extract<MetadataRecord, { kind: K }>, 'kind'>
type Bodies = { readonly [K in RecordKind]: () => Body<K> }

const TEXTS = ['', 'a', '__proto__', 'constructor', 'ünïcode ✓', '\u{feff}x', 'x'.repeat(300)]

/** Each of its secrets contains `hunter2`. */
export const MIRROR: MirrorDefinition = {
  name: 'm',
  id: 9,
  state: 'active',
  sourceClusterId: 'source',
  source: {
    addresses: ['kafka:9092'],
    tls: true,
    ca: 'ca',
    cert: 'cert',
    skipHostnameCheck: false,
    mechanism: 'PLAIN',
    username: 'alice',
    tokenEndpoint: '',
    scope: ''
  },
  secrets: { password: 'hunter2 p', token: 'hunter2 t', key: 'hunter2 k' },
  sourceVersion: 0,
  settings: {
    topics: { include: [], exclude: ['skip-*'] },
    groups: { include: ['g'], exclude: [] },
    copyAcls: true,
    bytesPerSecond: 0,
    replicationFactor: 0
  }
}

/** Returns generators of field values. The generators favor edge cases. */
function fieldSamples(random: () => number) {
  const below = (bound: number) => Math.floor(random() * bound)
  const text = () => TEXTS[below(TEXTS.length)]!
  const int = () => [-1, 0, 1, 127, 128, 2 ** 31 - 1][below(6)]!
  const offset = () => [-1, 0, 1, 2 ** 32, Number.MAX_SAFE_INTEGER][below(5)]!
  const flag = () => random() < 0.5
  const ids = () => Array.from({ length: below(5) }, int)
  const maybe = <T extends object>(part: T): T | object => (flag() ? part : {})
  const oneOf = <Name extends string>(numbers: Readonly<Record<Name, number>>) => {
    const names = Object.keys(numbers) as Name[]
    return names[below(names.length)]!
  }
  const acl = (): Acl => ({
    resourceType: oneOf(RESOURCE_TYPES),
    resourceName: text(),
    patternType: oneOf(PATTERN_TYPES),
    principal: text(),
    host: text(),
    operation: oneOf(OPERATIONS),
    permission: oneOf(PERMISSIONS)
  })
  return { acl, below, flag, ids, int, maybe, offset, oneOf, text }
}

/** The records for the bucket and for deleted topics. */
function recoverySamples(random: () => number) {
  const { flag, int, maybe, offset, text } = fieldSamples(random)
  return {
    restore: () => ({
      url: text(),
      archiveId: text(),
      pointSequence: offset(),
      pointTimeMs: offset(),
      topics: [text()],
      state: flag() ? 'metadata' : 'done',
      steps: int(),
      epochBase: offset(),
      ...(flag() && { options: { acceptsLoss: flag(), downloadedTopics: [text()] } }),
      ...(flag() && { isTiered: true })
    }),
    topicRestore: () => ({ topicId: text(), leaderEpoch: int(), startOffsets: [offset()], endOffsets: [offset()] }),
    topicSource: () => ({
      topicId: text(),
      sourceTopicId: text(),
      archiveId: text(),
      pointSequence: offset(),
      pointTimeMs: offset(),
      acceptsLoss: flag(),
      isDone: flag()
    }),
    topicRollback: () => ({
      topicId: text(),
      replacedTopicId: text(),
      formerIds: [text()],
      startedAtMs: offset(),
      isPending: flag()
    }),
    restoreGap: () => ({ topicId: text(), partition: int(), fromOffset: offset(), toOffset: offset() }),
    retainTopic: () => ({
      topicId: text(),
      deletedOffset: int(),
      deletedMs: int(),
      expiresMs: 8.64e15,
      nextProducerId: int(),
      aclHash: text(),
      discardedBy: [int()]
    }),
    undeleteTopic: () => ({ topicId: text() }),
    deletedPartition: () => ({
      topicId: text(),
      partition: int(),
      eligible: [int()],
      displaced: [{ brokerId: int(), directoryId: text(), epochs: [1, 2] }]
    }),
    purgeTopic: () => ({ topicId: text() }),
    missedMarker: () => ({
      topicId: text(),
      producerId: int(),
      producerEpoch: int(),
      coordinatorEpoch: int(),
      isCommitted: true,
      partitions: [int()],
      leaderEpoch: int()
    }),
    archive: () => ({
      id: text(),
      url: text(),
      state: flag() ? 'current' : 'rolled-back',
      generation: int(),
      ...maybe({ nextSequence: offset() })
    }),
    tierHead: () => {
      const root = flag() ? { key: text(), bytes: int(), crc: offset() } : undefined
      return { topicId: text(), partition: int(), head: { ...NO_TIER, sequence: offset(), root, endOffset: offset() } }
    },
    backupHead: () => ({
      topicId: text(),
      partition: int(),
      head: { ...NO_TIER, sequence: offset(), endOffset: offset() },
      ...maybe({ basis: { endOffset: offset(), lastEpoch: int() } })
    }),
    purgeTier: () => ({ topicId: text(), metadataOffset: offset() }),
    removeTier: () => ({ topicId: text() }),
    backup: () => {
      const latest = { sequence: offset(), key: text(), timeMs: offset() }
      return {
        state: { archiveId: text(), latest, newest: latest, floor: flag() ? latest : undefined },
        ...(flag() && {
          upkeep: {
            createdMs: offset(),
            nextFloorSequence: offset(),
            damagedKeys: [text()],
            olderKeys: [text()],
            omittedSequence: offset(),
            olderOmittedSequence: offset(),
            suspectKeys: [text()],
            scanCursor: text(),
            scanStartMs: offset()
          }
        })
      }
    }
  } satisfies Partial<Bodies>
}

function mirrorSamples(random: () => number) {
  const { ids, int, maybe, offset, oneOf, text } = fieldSamples(random)
  return {
    mirror: () => ({ ...MIRROR, name: text(), id: offset(), source: { ...MIRROR.source, ca: text().repeat(200) } }),
    mirrorManager: () => ({ name: text(), brokerId: int(), epoch: offset() }),
    promotedName: () => ({ name: text(), topic: text() }),
    copiedAcl: () => ({ name: text(), aclKey: text() }),
    removeMirror: () => ({ name: text() }),
    topicMirror: () => ({
      topicId: text(),
      name: text(),
      sourceTopicId: text(),
      startOffsets: ids().map(offset),
      state: oneOf({ copying: 0, stopped: 1, promoted: 2 }),
      ...maybe({ stop: { code: text(), reason: text() } }),
      generation: int(),
      promotedEpochs: ids(),
      ...maybe({ promotedEnd: offset() }),
      ...maybe({ promotedEnds: [offset(), offset()] })
    })
  } satisfies Partial<Bodies>
}

export function samplesFor(random: () => number) {
  const { acl, below, flag, ids, int, maybe, offset, oneOf, text } = fieldSamples(random)
  const elections = () => ({
    ...maybe({ eligible: ids() }),
    ...maybe({ isLeaderRequested: true }),
    ...maybe({ displaced: ids().map((brokerId) => ({ brokerId, directoryId: text(), epochs: ids().map(offset) })) })
  })
  const intent = () => maybe({ intent: oneOf({ drain: 0, decommission: 1, standby: 2 }) })
  const bodies: Bodies = {
    clusterId: () => ({ clusterId: text(), ...maybe({ clusterUuid: text() }) }),
    featureLevel: () => ({ level: 1 + below(NEWEST_FEATURE_LEVEL) }),
    topic: () => ({ topicId: text(), name: text() }),
    partition: () => ({
      topicId: text(),
      partition: int(),
      replicas: ids(),
      isr: ids(),
      leader: int(),
      leaderEpoch: int(),
      partitionEpoch: int(),
      adding: ids(),
      removing: ids(),
      leaderRecovering: flag(),
      ...elections()
    }),
    partitionChange: () => ({
      topicId: text(),
      partition: int(),
      partitionEpoch: int(),
      ...maybe({ isr: ids() }),
      ...maybe({ leader: int() }),
      ...maybe({ leaderRecovering: flag() }),
      ...maybe({ replicas: ids() }),
      ...maybe({ adding: ids() }),
      ...maybe({ removing: ids() }),
      ...elections()
    }),
    queueMove: () => ({ topicId: text(), partition: int(), replicas: ids() }),
    cancelQueuedMove: () => ({ topicId: text(), partition: int() }),
    brokerHost: () => ({ brokerId: int(), brokerEpoch: Math.abs(int()), hostId: text() }),
    removeTopic: () => ({ topicId: text() }),
    config: () => ({
      scope: flag() ? 'topic' : 'broker',
      name: text(),
      key: text(),
      value: flag() ? null : text()
    }),
    registerBroker: () => ({
      brokerId: int(),
      brokerEpoch: offset(),
      incarnationId: text(),
      address: text(),
      httpAddress: text(),
      kafkaAddress: text(),
      rack: text(),
      directoryId: text(),
      ...intent()
    }),
    brokerChange: () => ({
      brokerId: int(),
      brokerEpoch: offset(),
      ...maybe({ fenced: flag() }),
      ...maybe({ draining: flag() }),
      ...intent()
    }),
    unregisterBroker: () => ({ brokerId: int(), brokerEpoch: offset() }),
    producerIds: () => ({ nextProducerId: offset() }),
    request: () => ({ requestId: text(), command: text(), reply: flag() ? text() : 'x'.repeat(40_000) }),
    credential: () => ({
      user: text(),
      mechanism: flag() ? 'SCRAM-SHA-256' : 'SCRAM-SHA-512',
      iterations: int(),
      salt: text(),
      storedKey: text(),
      serverKey: text()
    }),
    removeCredential: () => ({ user: text(), mechanism: flag() ? 'SCRAM-SHA-256' : 'SCRAM-SHA-512' }),
    acl,
    removeAcl: acl,
    brokerFile: () => ({ brokerId: int(), key: text(), value: flag() ? null : text() }),
    ...recoverySamples(random),
    checkedEpochs: () => ({ topicId: text(), epochs: [int(), int()] }),
    schemaIdSkips: () => ({ count: int() }),
    schemaPredecessor: () => ({ clusterId: text() }),
    brokerLineage: () => ({
      brokerId: int(),
      brokerEpoch: Math.abs(int()),
      directoryEpoch: Math.abs(int()),
      isCleanStart: int() % 2 === 0
    }),
    ...markSamples(text),
    ...scheduleSamples(text, offset, flag),
    groupConfig: () => ({ group: text(), key: text(), value: flag() ? null : text() }),
    ...mirrorSamples(random),
    origin: () => ({ timeMs: 1_800_000_000_000, json: text() }),
    history: () => ({ id: 2 ** 40, ordinal: 3, timeMs: 1_800_000_000_000, type: text(), json: text() }),
    quota: () => ({ entity: text(), key: text(), value: flag() ? null : text() })
  }
  return { record: (kind: RecordKind) => ({ kind, ...bodies[kind]() }) as MetadataRecord }
}

export const READS: Acl = {
  resourceType: 'TOPIC',
  resourceName: '*',
  patternType: 'LITERAL',
  principal: 'User:__proto__',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW'
}

/** One record of each kind, in a valid replay order. Topic `t1` remains, and topic `t2` is deleted. */
export const EACH_KIND: readonly MetadataRecord[] = [
  { kind: 'clusterId', clusterId: 'c' },
  { kind: 'featureLevel', level: NEWEST_FEATURE_LEVEL },
  {
    kind: 'registerBroker',
    brokerId: 1,
    brokerEpoch: 1,
    incarnationId: 'i1',
    address: 'h:1',
    httpAddress: '',
    kafkaAddress: '',
    rack: 'a',
    directoryId: 'd1'
  },
  {
    kind: 'registerBroker',
    brokerId: 2,
    brokerEpoch: 2,
    incarnationId: 'i2',
    address: 'h:2',
    httpAddress: 'h:3',
    kafkaAddress: 'h:5',
    rack: '',
    directoryId: 'd2'
  },
  {
    kind: 'registerBroker',
    brokerId: 3,
    brokerEpoch: 3,
    incarnationId: 'i3',
    address: 'h:4',
    httpAddress: '',
    kafkaAddress: '',
    rack: '',
    directoryId: 'd3'
  },
  { kind: 'brokerChange', brokerId: 1, brokerEpoch: 1, fenced: false },
  { kind: 'brokerChange', brokerId: 2, brokerEpoch: 2, draining: true },
  { kind: 'brokerHost', brokerId: 2, brokerEpoch: 2, hostId: 'h' },
  { kind: 'brokerLineage', brokerId: 2, brokerEpoch: 2, directoryEpoch: 1, isCleanStart: true },
  { kind: 'unregisterBroker', brokerId: 3, brokerEpoch: 3 },
  { kind: 'topic', topicId: 't1', name: '__proto__' },
  {
    kind: 'partition',
    topicId: 't1',
    partition: 0,
    replicas: [1, 2],
    isr: [1],
    leader: 1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    adding: [],
    removing: [],
    leaderRecovering: false
  },
  {
    kind: 'partition',
    topicId: 't1',
    partition: 1,
    replicas: [2, 1],
    isr: [2, 1],
    leader: 2,
    leaderEpoch: 0,
    partitionEpoch: 0,
    adding: [3],
    removing: [1],
    leaderRecovering: true
  },
  { kind: 'partitionChange', topicId: 't1', partition: 0, partitionEpoch: 1, leader: -1 },
  { kind: 'queueMove', topicId: 't1', partition: 1, replicas: [1] },
  { kind: 'queueMove', topicId: 't1', partition: 0, replicas: [2] },
  { kind: 'cancelQueuedMove', topicId: 't1', partition: 1 },
  {
    kind: 'restore',
    url: 's3://b',
    archiveId: 'a',
    pointSequence: 3,
    pointTimeMs: 5,
    topics: ['t'],
    state: 'records',
    steps: 2,
    epochBase: 9
  },
  { kind: 'topicRestore', topicId: 't1', leaderEpoch: 1, startOffsets: [0, 2], endOffsets: [4, 2] },
  {
    kind: 'topicSource',
    topicId: 't1',
    sourceTopicId: 't0',
    archiveId: 'a',
    pointSequence: 3,
    pointTimeMs: 5,
    acceptsLoss: true,
    isDone: false
  },
  { kind: 'topicRollback', topicId: 't1', replacedTopicId: 't0', formerIds: ['t0'], startedAtMs: 5, isPending: true },
  { kind: 'restoreGap', topicId: 't1', partition: 0, fromOffset: 1, toOffset: 3 },
  { kind: 'checkedEpochs', topicId: 't1', epochs: [1, 4] },
  { kind: 'jobTopic', topicId: 't1' },
  { kind: 'internalTopic', topicId: 't1' },
  { kind: 'letterTopic', topicId: 't1' },
  { kind: 'purgedExcluded', topicId: 't0' },
  ...['hourly', 'gone'].map(
    (name): MetadataRecord => ({
      kind: 'schedule',
      topicId: 't1',
      name,
      id: name,
      cron: '0 * * * *',
      timeZone: 'UTC',
      everyMs: 0,
      value: Uint8Array.of(1, 255),
      isPaused: false,
      settledMs: 5,
      lastTickMs: -1
    })
  ),
  { kind: 'scheduleTick', topicId: 't1', name: 'hourly', tickMs: 3_600_000 },
  { kind: 'removeSchedule', topicId: 't1', name: 'gone' },
  { kind: 'schemaIdSkips', count: 2 },
  { kind: 'schemaPredecessor', clusterId: 'old' },
  { kind: 'archive', id: 'a', url: 's3://bucket', state: 'current', generation: 0 },
  { kind: 'tierHead', topicId: 't1', partition: 1, head: { ...NO_TIER, sequence: 1 } },
  { kind: 'tierHead', topicId: 't0', partition: 0, head: { ...NO_TIER, sequence: 2 } },
  { kind: 'backupHead', topicId: 't1', partition: 0, head: { ...NO_TIER, sequence: 3 } },
  { kind: 'purgeTier', topicId: 't0', metadataOffset: 7 },
  { kind: 'removeTier', topicId: 't0' },
  {
    kind: 'backup',
    state: { archiveId: 'a', latest: { sequence: 1, key: 'a/1', timeMs: 5 }, newest: undefined, floor: undefined }
  },
  { kind: 'topic', topicId: 't2', name: 'gone' },
  { kind: 'config', scope: 'topic', name: 't2', key: 'retention.ms', value: '1' },
  { kind: 'removeTopic', topicId: 't2' },
  { kind: 'config', scope: 'topic', name: 't1', key: 'retention.ms', value: '5' },
  { kind: 'config', scope: 'broker', name: '', key: 'k', value: 'v' },
  { kind: 'config', scope: 'broker', name: '1', key: 'k', value: 'w' },
  { kind: 'producerIds', nextProducerId: 2000 },
  {
    kind: 'credential',
    user: '__proto__',
    mechanism: 'SCRAM-SHA-256',
    iterations: 4096,
    salt: 's',
    storedKey: 'k',
    serverKey: 'v'
  },
  {
    kind: 'credential',
    user: 'gone',
    mechanism: 'SCRAM-SHA-512',
    iterations: 4096,
    salt: 's',
    storedKey: 'k',
    serverKey: 'v'
  },
  { kind: 'removeCredential', user: 'gone', mechanism: 'SCRAM-SHA-512' },
  { kind: 'acl', ...READS },
  { kind: 'acl', ...READS, permission: 'DENY' },
  { kind: 'removeAcl', ...READS, permission: 'DENY' },
  { kind: 'brokerFile', brokerId: 1, key: 'gone', value: '1' },
  { kind: 'brokerFile', brokerId: 1, key: 'gone', value: null },
  { kind: 'brokerFile', brokerId: 1, key: 'k', value: '2' },
  { kind: 'groupConfig', group: 'gone', key: 'k', value: '1' },
  { kind: 'groupConfig', group: 'gone', key: 'k', value: null },
  { kind: 'groupConfig', group: 'g', key: 'k', value: '2' },
  { kind: 'quota', entity: '{"user":"gone"}', key: 'k', value: '1' },
  { kind: 'quota', entity: '{"user":"gone"}', key: 'k', value: null },
  { kind: 'quota', entity: '{"user":null}', key: 'k', value: '1.5' },
  { kind: 'mirror', ...MIRROR },
  { kind: 'mirrorManager', name: 'm', brokerId: 1, epoch: 9 },
  { kind: 'promotedName', name: 'm', topic: '__proto__' },
  { kind: 'copiedAcl', name: 'm', aclKey: aclKey(READS) },
  {
    kind: 'topicMirror',
    topicId: 't1',
    name: 'm',
    sourceTopicId: 's',
    startOffsets: [0, 2 ** 40],
    state: 'promoted',
    generation: 1,
    promotedEpochs: [1, 0]
  },
  { kind: 'mirror', ...MIRROR, name: 'gone' },
  { kind: 'removeMirror', name: 'gone' },
  { kind: 'topic', topicId: 'd1', name: 'deleted' },
  {
    kind: 'partition',
    topicId: 'd1',
    partition: 0,
    replicas: [1],
    isr: [1],
    leader: 1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    adding: [],
    removing: [],
    leaderRecovering: false,
    isLeaderRequested: true
  },
  { kind: 'config', scope: 'topic', name: 'd1', key: 'retention.ms', value: '1' },
  { kind: 'retainTopic', topicId: 'd1', ...DELETION },
  {
    kind: 'deletedPartition',
    topicId: 'd1',
    partition: 0,
    eligible: [],
    displaced: [{ brokerId: 1, directoryId: 'a', epochs: [1, 2] }]
  },
  {
    kind: 'missedMarker',
    topicId: 'd1',
    producerId: 1,
    producerEpoch: 2,
    coordinatorEpoch: 3,
    isCommitted: true,
    partitions: [0],
    leaderEpoch: 4
  },
  { kind: 'undeleteTopic', topicId: 'd1' },
  { kind: 'retainTopic', topicId: 'd1', ...DELETION },
  { kind: 'topic', topicId: 'd2', name: 'purged' },
  { kind: 'retainTopic', topicId: 'd2', ...DELETION },
  { kind: 'purgeTopic', topicId: 'd2' },
  { kind: 'origin', timeMs: 1_800_000_000_000, json: '{"cause":"admin-request"}' },
  { kind: 'history', id: 7, ordinal: 2, timeMs: 1_800_000_000_000, type: 'topic-deleted', json: '{"topic":"a"}' },
  { kind: 'request', requestId: 'r1', command: 'createTopics', reply: '[]' }
]

export function replayed(records: readonly MetadataRecord[], base: MetadataImage = EMPTY_IMAGE): MetadataImage {
  const delta = new MetadataDelta(base)
  for (const record of records) delta.replay(record)
  return delta.apply(base.offset + 1)
}

export { RECORD_KINDS }

function scheduleSamples(text: () => string, offset: () => number, flag: () => boolean) {
  const names = () => ({ topicId: text(), name: text() })
  const timing = () => ({ cron: text(), timeZone: text(), everyMs: offset() })
  const progress = () => ({ isPaused: flag(), settledMs: offset(), lastTickMs: offset() })
  return {
    schedule: () => ({ ...names(), ...timing(), ...progress(), id: text(), value: new TextEncoder().encode(text()) }),
    scheduleTick: () => ({ ...names(), tickMs: offset() }),
    removeSchedule: names
  }
}

function markSamples(text: () => string) {
  const mark = () => ({ topicId: text() })
  return { internalTopic: mark, jobTopic: mark, letterTopic: mark, purgedExcluded: mark }
}
