// Applies metadata records to an image to produce the next image. This is the only way that metadata changes, on both
// controllers and brokers. The new image shares all unchanged data with the old one, and the delta lists the changes.

import { assert, unreachable } from '../base/assert.ts'
import { getOrCreate } from '../base/maps.ts'
import { aclKey, type Acl } from './acl.ts'
import type { MetadataChanges } from './changes.ts'
import { withDeletedNames } from './deleted-topic-names.ts'
import {
  NO_CONFIGS,
  withChange,
  type BrokerImage,
  type DeletedTopic,
  type MetadataImage,
  type CompletedRequest,
  type TopicImage
} from './image.ts'
import { MirrorsDraft } from './mirror-records.ts'
import type { TopicMirror } from './mirror.ts'
import { MoveQueueDraft } from './move-queue.ts'
import type {
  BrokerChangeRecord,
  BrokerFileRecord,
  BrokerLineageRecord,
  ClusterIdRecord,
  ConfigRecord,
  DeletedPartitionRecord,
  DeletedTopicRecord,
  GroupConfigRecord,
  MetadataRecord,
  MissedMarker,
  PartitionChangeRecord,
  PartitionImage,
  PartitionRecord,
  RegisterBrokerRecord,
  RequestRecord,
  ScramCredential,
  ScramMechanism,
  TopicMirrorRecord
} from './records.ts'
import { RemoteDraft } from './remote-records.ts'
import type { RestoreGap, RestoreImage, RestoreRecord, TopicRestore, TopicRollback, TopicSource } from './restore.ts'
import { replaySchedule, type Schedule, type ScheduleRecord } from './schedule.ts'

/** Limits on the request deduplication cache: the number of requests, and the total length of their ids and replies. */
const REQUESTS_MAX = 1_000
const REQUEST_CHARS_MAX = 1024 * 1024

const TOPIC_FLAGS = { jobTopic: 'hasJobs', internalTopic: 'isInternal', letterTopic: 'hadLetters' } as const

/** A topic that is being modified. `partitions` is a copy, and `touched` holds the indexes of those that changed. */
interface TopicDraft {
  readonly id: string
  readonly name: string
  readonly partitions: PartitionImage[]
  readonly touched: Set<number>
  hasJobs?: true
  hadLetters?: true
  isInternal?: true
  missedMarkers?: readonly MissedMarker[]
  firstCheckedEpochs?: readonly number[]
  schedules?: readonly Schedule[]
  mirror?: TopicMirror
  restored?: TopicRestore
  source?: TopicSource
  rollback?: TopicRollback
  gaps?: readonly RestoreGap[]
}

/**
 * A single-use set of changes to the image `base`. Call `replay` for each record, then call `apply`. An assertion fails
 * if a record contradicts the state, for example by naming an unknown topic or skipping a partition epoch. Continuing
 * would make this node's metadata diverge from that of other nodes.
 */
export class MetadataDelta implements MetadataChanges {
  readonly base: MetadataImage
  readonly #drafts = new Map<string, TopicDraft>()
  readonly #deletedTopics = new Map<string, TopicImage>()
  /** The changes to `MetadataImage.deletedTopics`. */
  readonly #retained = new Map<string, DeletedTopic | undefined>()
  /** The partitions of the deleted topic that was changed last, which need not be copied again. */
  #deletedPartitions: PartitionImage[] = []
  /** The names of removed topics in record order, including topics that were not in `base`. */
  readonly #deletedNames: string[] = []
  readonly #purgedExcluded: string[] = []
  readonly #moves: MoveQueueDraft
  readonly #mirrors: MirrorsDraft
  readonly #remote: RemoteDraft
  #backup: MetadataImage['backup']
  readonly #brokers = new Map<number, BrokerImage | undefined>()
  readonly #topicConfigs = new Map<string, Map<string, string>>()
  readonly #brokerConfigs = new Map<number, Map<string, string>>()
  readonly #brokerFiles = new Map<number, Map<string, string>>()
  readonly #groupConfigs = new Map<string, Map<string, string>>()
  readonly #users = new Map<string, Map<ScramMechanism, ScramCredential>>()
  readonly #acls = new Map<string, Acl | undefined>()
  readonly #quotas = new Map<string, Map<string, string>>()
  #clusterConfigs: Map<string, string> | undefined
  #clusterId: string
  #clusterUuid: string | undefined
  #featureLevel: number
  #nextProducerId: number
  #schemaIdSkips: number | undefined
  #schemaPredecessor: string | undefined
  #restore: RestoreImage | undefined
  #requests: Map<string, CompletedRequest> | undefined

  constructor(base: MetadataImage) {
    this.base = base
    this.#moves = new MoveQueueDraft(base.moveQueue)
    this.#mirrors = new MirrorsDraft(base.mirrors, base.orphanedAcls)
    this.#remote = new RemoteDraft(base.remote)
    this.#backup = base.backup
    this.#clusterId = base.clusterId
    this.#clusterUuid = base.clusterUuid
    this.#featureLevel = base.featureLevel
    this.#nextProducerId = base.nextProducerId
    this.#schemaIdSkips = base.schemaIdSkips
    this.#schemaPredecessor = base.schemaPredecessor
    this.#restore = base.restore
  }

  get changedTopicIds(): Iterable<string> {
    return this.#drafts.keys()
  }
  changedPartitions(topicId: string): ReadonlySet<number> {
    return this.#drafts.get(topicId)?.touched ?? NONE
  }
  get deletedTopics(): ReadonlyMap<string, TopicImage> {
    return this.#deletedTopics
  }
  get changedBrokers(): Iterable<number> {
    return this.#brokers.keys()
  }
  get changedTopicConfigs(): Iterable<string> {
    return this.#topicConfigs.keys()
  }

  replay(record: MetadataRecord): void {
    switch (record.kind) {
      case 'clusterId':
        return this.#setClusterId(record)
      case 'featureLevel':
        this.#featureLevel = record.level
        return
      case 'topic':
        return this.#addTopic(record.topicId, record.name)
      case 'checkedEpochs':
        this.#draft(record.topicId).firstCheckedEpochs = record.epochs
        return
      case 'restore':
      case 'topicRestore':
      case 'topicSource':
      case 'topicRollback':
      case 'restoreGap':
        return this.#setRestore(record)
      case 'jobTopic':
      case 'internalTopic':
      case 'letterTopic':
        this.#draft(record.topicId)[TOPIC_FLAGS[record.kind]] = true
        return
      case 'schedule':
      case 'scheduleTick':
      case 'removeSchedule':
        return this.#changeSchedule(record)
      case 'purgedExcluded':
        return void this.#purgedExcluded.push(record.topicId)
      case 'partition':
        return this.#replacePartition(record)
      case 'partitionChange':
        return this.#changePartition(record)
      case 'queueMove':
        this.#partition(record)
        return this.#moves.add(record)
      case 'cancelQueuedMove':
        return this.#moves.remove(record.topicId, record.partition)
      case 'removeTopic':
        return void this.#deletedNames.push(this.#removeTopic(record.topicId).name)
      case 'retainTopic':
      case 'undeleteTopic':
      case 'purgeTopic':
      case 'missedMarker':
      case 'deletedPartition':
        return this.#changeDeleted(record)
      case 'config':
      case 'brokerFile':
      case 'groupConfig':
        return this.#setConfig(record)
      case 'registerBroker':
        return this.#register(record)
      case 'brokerChange':
        return this.#changeBroker(record)
      case 'brokerHost':
        this.#brokers.set(record.brokerId, { ...this.#registered(record), hostId: record.hostId })
        return
      case 'brokerLineage':
        return this.#setLineage(record)
      case 'unregisterBroker':
        return this.#unregister(record)
      case 'schemaIdSkips':
      case 'schemaPredecessor':
        return this.#changeSchemas(record)
      case 'producerIds':
        return this.#setNextProducerId(record.nextProducerId)
      case 'request':
        return this.#addRequest(record)
      case 'credential':
      case 'removeCredential':
      case 'acl':
      case 'removeAcl':
      case 'quota':
        return this.#changeAccess(record)
      case 'mirror':
      case 'mirrorManager':
      case 'promotedName':
      case 'copiedAcl':
      case 'removeMirror':
        return this.#mirrors.replay(record)
      case 'archive':
      case 'tierHead':
      case 'backupHead':
      case 'purgeTier':
      case 'removeTier':
        return this.#remote.replay(record)
      case 'backup':
        this.#backup = record.state && record.upkeep ? { ...record.state, upkeep: record.upkeep } : record.state
        return
      case 'topicMirror':
        return this.#setMirror(record)
      // The history is not part of the image.
      case 'origin':
      case 'history':
        return
      default:
        unreachable(record)
    }
  }

  /** Returns the image that results from all replayed records, at metadata offset `offset`. */
  apply(offset: number): MetadataImage {
    assert(offset >= this.base.offset, () => `metadata offset must not decrease from ${this.base.offset} to ${offset}`)
    const { topics, topicIdByName } = this.#applyTopics()
    const brokers = this.#brokers.size === 0 ? this.base.brokers : patched(this.base.brokers, this.#brokers)
    const purgedExcludedIds = withDeletedNames(this.base.purgedExcludedIds ?? new Set(), this.#purgedExcluded)
    return {
      offset,
      clusterId: this.#clusterId,
      ...(this.#clusterUuid !== undefined && { clusterUuid: this.#clusterUuid }),
      featureLevel: this.#featureLevel,
      brokers,
      topics,
      topicIdByName,
      deletedTopics: patched(this.base.deletedTopics, this.#retained),
      moveQueue: this.#moves.queue,
      mirrors: this.#mirrors.mirrors,
      remote: this.#remote.remote,
      backup: this.#backup,
      configs: this.#applyConfigs(),
      users: patched(this.base.users, emptyAsRemoved(this.#users)),
      acls: patched(this.base.acls, this.#acls),
      ...(this.#mirrors.orphanedAcls.size > 0 && { orphanedAcls: this.#mirrors.orphanedAcls }),
      quotas: patched(this.base.quotas, emptyAsRemoved(this.#quotas)),
      deletedTopicNames: withDeletedNames(this.base.deletedTopicNames, this.#deletedNames),
      ...(purgedExcludedIds.size > 0 && { purgedExcludedIds }),
      nextProducerId: this.#nextProducerId,
      ...(this.#schemaIdSkips !== undefined && { schemaIdSkips: this.#schemaIdSkips }),
      ...(this.#schemaPredecessor !== undefined && { schemaPredecessor: this.#schemaPredecessor }),
      ...(this.#restore && { restore: this.#restore }),
      requests: evictOldRequests(this.#requests) ?? this.base.requests
    }
  }

  #setClusterId({ clusterId, clusterUuid }: ClusterIdRecord): void {
    assert(this.#clusterId === '' || this.#clusterId === clusterId, 'the cluster id must not change')
    this.#clusterId = clusterId
    this.#clusterUuid = clusterUuid
  }

  #setNextProducerId(nextProducerId: number): void {
    assert(nextProducerId >= this.#nextProducerId, 'the next producer id must not decrease')
    this.#nextProducerId = nextProducerId
  }

  #addRequest({ command, reply, requestId }: RequestRecord): void {
    this.#requests ??= new Map(this.base.requests)
    assert(!this.#requests.has(requestId), () => `request ${requestId} was already applied`)
    this.#requests.set(requestId, { command, reply })
  }

  // ---- topics -------------------------------------------------------------------------------------------

  #topic(topicId: string): TopicImage | TopicDraft | undefined {
    const draft = this.#drafts.get(topicId)
    if (draft !== undefined) return draft
    return this.#deletedTopics.has(topicId) ? undefined : this.base.topics.get(topicId)
  }

  #addTopic(id: string, name: string): void {
    assert(this.#topic(id) === undefined, () => `topic id ${id} already exists`)
    this.#drafts.set(id, { id, name, partitions: [], touched: new Set() })
  }

  #draft(topicId: string): TopicDraft {
    let draft = this.#drafts.get(topicId)
    if (draft === undefined) {
      const topic = this.#topic(topicId)
      assert(topic !== undefined, () => `topic id ${topicId} does not exist`)
      draft = { ...topic, partitions: [...topic.partitions], touched: new Set() }
      this.#drafts.set(topicId, draft)
    }
    return draft
  }

  #changeSchedule(record: ScheduleRecord): void {
    const draft = this.#draft(record.topicId)
    draft.schedules = replaySchedule(draft.schedules ?? [], record)
    if (draft.schedules.length === 0) delete draft.schedules
  }

  #setMirror({ kind: _kind, topicId, ...mirror }: TopicMirrorRecord): void {
    this.#draft(topicId).mirror = mirror
  }

  #setRestore(record: RestoreRecord): void {
    if (record.kind === 'restore') {
      const { kind: _kind, ...restore } = record
      this.#restore = restore
    } else if (record.kind === 'topicSource') {
      const { kind: _kind, topicId, ...source } = record
      this.#draft(topicId).source = source
    } else if (record.kind === 'topicRollback') {
      const { kind: _kind, topicId, ...rollback } = record
      this.#draft(topicId).rollback = rollback
    } else if (record.kind === 'restoreGap') {
      const { kind: _kind, topicId, ...gap } = record
      const draft = this.#draft(topicId)
      draft.gaps = [...(draft.gaps ?? []), gap]
    } else {
      const { kind: _kind, topicId, ...restored } = record
      this.#draft(topicId).restored = restored
    }
  }

  #replacePartition(record: PartitionRecord): void {
    // An empty change copies the state without the record's other fields.
    const state = withChange(record, { partitionEpoch: record.partitionEpoch })
    this.#setPartition(record.topicId, record.partition, state)
  }

  #setPartition(topicId: string, partition: number, image: PartitionImage): void {
    const draft = this.#draft(topicId)
    assert(
      partition >= 0 && partition <= draft.partitions.length,
      () => `partition ${partition} of topic ${topicId} must be between 0 and ${draft.partitions.length}`
    )
    draft.partitions[partition] = image
    draft.touched.add(partition)
  }

  /** Returns the current state of a partition, which must exist. */
  #partition({ topicId, partition }: { readonly topicId: string; readonly partition: number }): PartitionImage {
    const state = this.#topic(topicId)?.partitions[partition]
    assert(state !== undefined, () => `partition ${topicId}-${partition} does not exist`)
    return state
  }

  #changePartition(record: PartitionChangeRecord): void {
    const old = this.#partition(record)
    assert(
      record.partitionEpoch === old.partitionEpoch + 1,
      () =>
        `partition epoch ${record.partitionEpoch} of ${record.topicId}-${record.partition} must directly follow ` +
        `${old.partitionEpoch}`
    )
    this.#setPartition(record.topicId, record.partition, withChange(old, record))
    if (record.replicas !== undefined) this.#moves.remove(record.topicId, record.partition)
  }

  /** Returns the last state of the topic. */
  #removeTopic(topicId: string): TopicImage {
    const { touched: _touched, ...topic } = this.#draft(topicId)
    this.#drafts.delete(topicId)
    this.#moves.removeTopic(topicId, topic.partitions.length)
    const inBase = this.base.topics.get(topicId)
    if (inBase !== undefined) this.#deletedTopics.set(topicId, inBase)
    if (this.base.configs.topics.has(topicId)) this.#topicConfigs.set(topicId, new Map())
    else this.#topicConfigs.delete(topicId)
    return topic
  }

  #changeDeleted(record: DeletedTopicRecord | DeletedPartitionRecord): void {
    const { topicId } = record
    const old = this.#retained.has(topicId) ? this.#retained.get(topicId) : this.base.deletedTopics.get(topicId)
    if (record.kind === 'retainTopic') {
      const { kind: _kind, topicId: _id, ...deletion } = record
      const configs =
        old?.configs ?? this.#topicConfigs.get(topicId) ?? this.base.configs.topics.get(topicId) ?? NO_CONFIGS
      this.#retained.set(topicId, { ...deletion, configs, topic: old?.topic ?? this.#removeTopic(topicId) })
    } else if (record.kind === 'missedMarker') {
      const { kind: _kind, topicId: _id, ...marker } = record
      const missedMarkers = [...((old?.topic ?? this.#draft(topicId)).missedMarkers ?? []), marker]
      if (old === undefined) this.#draft(topicId).missedMarkers = missedMarkers
      else this.#retained.set(topicId, { ...old, topic: { ...old.topic, missedMarkers } })
    } else {
      assert(old !== undefined, () => `topic id ${topicId} is not a deleted topic`)
      if (record.kind === 'deletedPartition') return this.#changeDeletedPartition(old, record)
      this.#retained.set(topicId, undefined)
      if (record.kind === 'purgeTopic') this.#deletedNames.push(old.topic.name)
      else this.#undelete(old)
    }
  }

  /** The leader epoch stays, because missed markers refer to it. */
  #changeDeletedPartition(deleted: DeletedTopic, { partition, topicId, ...lists }: DeletedPartitionRecord): void {
    const { topic } = deleted
    const old = topic.partitions[partition]
    assert(old !== undefined, () => `partition ${topicId}-${partition} does not exist`)
    const change = { ...lists, leader: -1, isr: [], leaderRecovering: false, partitionEpoch: old.partitionEpoch + 1 }
    if (this.#deletedPartitions !== topic.partitions) this.#deletedPartitions = [...topic.partitions]
    this.#deletedPartitions[partition] = { ...withChange(old, change), leaderEpoch: old.leaderEpoch }
    this.#retained.set(topicId, { ...deleted, topic: { ...topic, partitions: this.#deletedPartitions } })
  }

  /** If the same delta has deleted the topic, it counts as changed instead. */
  #undelete({ configs, topic }: DeletedTopic): void {
    const { id, partitions } = topic
    this.#deletedTopics.delete(id)
    this.#drafts.set(id, { ...topic, partitions: [...partitions], touched: new Set(partitions.keys()) })
    this.#topicConfigs.set(id, new Map(configs))
  }

  #applyTopics(): Pick<MetadataImage, 'topics' | 'topicIdByName'> {
    const { topics, topicIdByName } = this.base
    if (this.#drafts.size === 0 && this.#deletedTopics.size === 0) return { topics, topicIdByName }
    const nextTopics = new Map(topics)
    for (const topicId of this.#deletedTopics.keys()) nextTopics.delete(topicId)
    for (const { touched: _touched, ...topic } of this.#drafts.values()) nextTopics.set(topic.id, topic)
    const created = [...this.#drafts.values()].filter(({ id }) => !topics.has(id))
    if (created.length === 0 && this.#deletedTopics.size === 0) return { topics: nextTopics, topicIdByName }
    const nextNames = new Map(topicIdByName)
    for (const { name } of this.#deletedTopics.values()) nextNames.delete(name)
    for (const { id, name } of created) {
      assert(!nextNames.has(name), () => `topic name ${name} is already in use`)
      nextNames.set(name, id)
    }
    return { topics: nextTopics, topicIdByName: nextNames }
  }

  // ---- brokers ------------------------------------------------------------------------------------------

  #broker(id: number): BrokerImage | undefined {
    return this.#brokers.has(id) ? this.#brokers.get(id) : this.base.brokers.get(id)
  }

  #registered(record: { readonly brokerId: number; readonly brokerEpoch: number }): BrokerImage {
    const broker = this.#broker(record.brokerId)
    assert(
      broker !== undefined && broker.epoch === record.brokerEpoch,
      () => `broker ${record.brokerId} is not registered with epoch ${record.brokerEpoch}`
    )
    return broker
  }

  #unregister(record: Extract<MetadataRecord, { kind: 'unregisterBroker' }>): void {
    this.#brokers.set(this.#registered(record).id, undefined)
    this.#moves.removeTarget(record.brokerId)
  }

  #setLineage(record: BrokerLineageRecord): void {
    const { brokerId, directoryEpoch, isCleanStart } = record
    this.#brokers.set(brokerId, { ...this.#registered(record), directoryEpoch, isCleanStart })
  }

  #changeBroker(record: BrokerChangeRecord): void {
    const { intent: before, ...broker } = this.#registered(record)
    const intent = record.draining === false ? undefined : (record.intent ?? before)
    this.#brokers.set(broker.id, {
      ...broker,
      ...(intent !== undefined && { intent }),
      fenced: record.fenced ?? broker.fenced,
      draining: record.draining ?? broker.draining
    })
  }

  #register(record: RegisterBrokerRecord): void {
    const { kind: _kind, brokerId: id, brokerEpoch: epoch, ...registration } = record
    const before = this.#broker(id)
    assert(
      before === undefined || epoch >= before.epoch,
      () => `the epoch of broker ${id} must not decrease to ${epoch}`
    )
    const draining = record.intent !== undefined && record.intent !== 'standby'
    this.#brokers.set(id, { id, epoch, ...registration, fenced: true, draining })
  }

  // ---- users --------------------------------------------------------------------------------------------

  #changeSchemas(record: Extract<MetadataRecord, { kind: 'schemaIdSkips' | 'schemaPredecessor' }>): void {
    if (record.kind === 'schemaIdSkips') this.#schemaIdSkips = record.count
    else this.#schemaPredecessor = record.clusterId
  }

  #changeAccess(
    record: Extract<MetadataRecord, { kind: 'credential' | 'removeCredential' | 'acl' | 'removeAcl' | 'quota' }>
  ): void {
    switch (record.kind) {
      case 'credential': {
        const { kind: _kind, mechanism, user, ...credential } = record
        draftOf(this.#users, user, this.base.users.get(user)).set(mechanism, credential)
        return
      }
      case 'removeCredential':
        return this.#removeCredential(record.user, record.mechanism)
      case 'acl': {
        const { kind: _kind, ...acl } = record
        this.#acls.set(aclKey(acl), acl)
        return this.#mirrors.forgetAcl(aclKey(acl))
      }
      case 'removeAcl':
        this.#acls.set(aclKey(record), undefined)
        return this.#mirrors.forgetAcl(aclKey(record))
      case 'quota': {
        const { entity, key, value } = record
        const limits = draftOf(this.#quotas, entity, this.base.quotas.get(entity))
        if (value === null) limits.delete(key)
        else limits.set(key, value)
        return
      }
      default:
        unreachable(record)
    }
  }

  #removeCredential(user: string, mechanism: ScramMechanism): void {
    const existed = draftOf(this.#users, user, this.base.users.get(user)).delete(mechanism)
    assert(existed, () => `user ${user} has no ${mechanism} credential to remove`)
  }

  // ---- configuration ------------------------------------------------------------------------------------

  #setConfig(record: ConfigRecord | BrokerFileRecord | GroupConfigRecord): void {
    const entries = this.#configDraft(record)
    if (record.value === null) entries.delete(record.key)
    else entries.set(record.key, record.value)
  }

  #configDraft(record: ConfigRecord | BrokerFileRecord | GroupConfigRecord): Map<string, string> {
    const { topics, brokers, cluster, files, groups } = this.base.configs
    if (record.kind === 'groupConfig') return draftOf(this.#groupConfigs, record.group, groups.get(record.group))
    if (record.kind === 'brokerFile') return draftOf(this.#brokerFiles, record.brokerId, files.get(record.brokerId))
    const { scope, name } = record
    if (scope === 'topic') {
      assert(this.#topic(name) !== undefined, () => `topic id ${name} does not exist`)
      return draftOf(this.#topicConfigs, name, topics.get(name))
    }
    if (name !== '') return draftOf(this.#brokerConfigs, Number(name), brokers.get(Number(name)))
    this.#clusterConfigs ??= new Map(cluster)
    return this.#clusterConfigs
  }

  #applyConfigs(): MetadataImage['configs'] {
    const { configs } = this.base
    const drafts = this.#topicConfigs.size + this.#brokerConfigs.size + this.#brokerFiles.size + this.#groupConfigs.size
    if (drafts === 0 && this.#clusterConfigs === undefined) return configs
    return {
      topics: patched(configs.topics, emptyAsRemoved(this.#topicConfigs)),
      brokers: patched(configs.brokers, emptyAsRemoved(this.#brokerConfigs)),
      cluster: this.#clusterConfigs ?? configs.cluster,
      files: patched(configs.files, emptyAsRemoved(this.#brokerFiles)),
      groups: patched(configs.groups, emptyAsRemoved(this.#groupConfigs))
    }
  }
}

const NONE: ReadonlySet<number> = new Set()

function draftOf<K, Name, Value>(
  drafts: Map<K, Map<Name, Value>>,
  key: K,
  base: ReadonlyMap<Name, Value> | undefined
): Map<Name, Value> {
  return getOrCreate(drafts, key, () => new Map(base ?? []))
}

function emptyAsRemoved<K, Entries extends ReadonlyMap<unknown, unknown>>(
  drafts: ReadonlyMap<K, Entries>
): Map<K, Entries | undefined> {
  return new Map([...drafts].map(([key, entries]) => [key, entries.size === 0 ? undefined : entries]))
}

/** Evicts the oldest requests until the cache is within its limits. The newest request is always kept. */
function evictOldRequests(
  requests: Map<string, CompletedRequest> | undefined
): ReadonlyMap<string, CompletedRequest> | undefined {
  if (requests === undefined) return undefined
  let chars = 0
  for (const [id, { reply }] of requests) chars += id.length + reply.length
  for (const [id, { reply }] of requests) {
    if (requests.size <= 1 || (requests.size <= REQUESTS_MAX && chars <= REQUEST_CHARS_MAX)) break
    requests.delete(id)
    chars -= id.length + reply.length
  }
  return requests
}

/** Returns a copy of `map` with `changes` applied. An undefined value removes the key. */
function patched<K, V>(map: ReadonlyMap<K, V>, changes: ReadonlyMap<K, V | undefined>): ReadonlyMap<K, V> {
  if (changes.size === 0) return map
  const next = new Map(map)
  for (const [key, value] of changes) {
    if (value === undefined) next.delete(key)
    else next.set(key, value)
  }
  return next
}
