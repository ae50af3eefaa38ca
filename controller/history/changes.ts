// Derives the changes that the history keeps from the records of one Raft entry.
//
// Every controller must derive the same list. It therefore follows the order of the records, and never iterates over
// the maps of an image, whose order depends on whether the controller started from a snapshot. It must not throw
// for any entry that can be applied, because every controller would stop at that entry.

import { supports } from '../../src/lib/base/features.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import { redactSetting } from '../../src/lib/base/secrets.ts'
import { isLossRecord } from '../../src/lib/metadata/data-loss.ts'
import type { ConfigEntries, MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { isConflictRecord } from '../../src/lib/metadata/log-conflict.ts'
import { replicationFactorRange } from '../../src/lib/metadata/reassignment.ts'
import type {
  BrokerChangeRecord,
  BrokerFileRecord,
  ConfigRecord,
  CredentialRecord,
  GroupConfigRecord,
  MetadataRecord,
  PartitionRecord,
  QuotaRecord,
  RemoveCredentialRecord,
  TopicRecord
} from '../../src/lib/metadata/records.ts'
import type { Change, Origin, SettingChange } from './events.ts'
import { lossChange } from './loss-events.ts'
import { copyChanges, mirrorChange } from './mirror-events.ts'
import { PartitionChanges } from './partition-changes.ts'
import { scheduleChanges } from './schedule-events.ts'

const VALUE_CHARS_MAX = 200

type SettingRecord = ConfigRecord | BrokerFileRecord | GroupConfigRecord | QuotaRecord

/** A change that collects several records. */
interface Draft extends Change {
  settings?: SettingChange[]
  setMechanisms?: string[]
  removedMechanisms?: string[]
}

interface EntryContext {
  readonly before: MetadataImage
  readonly after: MetadataImage
  readonly origin: Origin
  /** Called once per record; see `RaftKeepAlive`. */
  readonly keepAlive: () => void
}

export function changesOf(
  records: readonly MetadataRecord[],
  { before, after, origin, keepAlive }: EntryContext
): readonly Change[] {
  const changes = new ChangeList(before, after)
  const partitions = new PartitionChanges(before, origin)
  for (const record of records) {
    keepAlive()
    if (record.kind === 'partitionChange') partitions.change(record)
    else if (record.kind === 'queueMove' || record.kind === 'cancelQueuedMove') partitions.queue(record)
    else changes.add(record)
  }
  return [...changes.list, ...partitions.list()]
}

class ChangeList {
  readonly list: Change[] = []
  readonly #before: MetadataImage
  readonly #after: MetadataImage
  readonly #drafts = new Map<string, Draft>()

  constructor(before: MetadataImage, after: MetadataImage) {
    this.#before = before
    this.#after = after
  }

  add(record: MetadataRecord): void {
    const before = this.#before
    const after = this.#after
    switch (record.kind) {
      case 'clusterId':
        this.list.push({ type: 'cluster-created', featureLevel: after.featureLevel })
        return
      case 'featureLevel':
        if (before.clusterId !== '') this.list.push({ type: 'feature-level-changed', featureLevel: record.level })
        return
      case 'topic':
        return this.#addCreation(record)
      case 'removeTopic':
      case 'retainTopic':
        return this.#addTopic('topic-deleted', before.topics.get(record.topicId))
      case 'undeleteTopic':
        return this.#addTopic('topic-undeleted', after.topics.get(record.topicId))
      case 'purgeTopic':
        return this.#addTopic('topic-purged', before.deletedTopics.get(record.topicId)?.topic)
      case 'partition':
        return this.#addPartition(record)
      case 'config':
        // Release 0.3 lists a conflict as a setting, and both releases must assign the same ids.
        if (isConflictRecord(record) && supports(after, 'diskFaults')) return
        return isLossRecord(record) ? this.#addLoss(record) : this.#addSetting(record)
      case 'brokerFile':
      case 'groupConfig':
      case 'quota':
        return this.#addSetting(record)
      case 'registerBroker':
        this.list.push({ type: 'broker-registered', broker: record.brokerId, address: record.address })
        return
      case 'brokerChange':
        return this.#addBrokerChange(record)
      case 'unregisterBroker':
        this.list.push({ type: 'broker-unregistered', broker: record.brokerId })
        return
      case 'credential':
      case 'removeCredential':
        return this.#addCredential(record)
      case 'acl':
      case 'removeAcl': {
        const { resourceType, resourceName, patternType, principal, host, operation, permission } = record
        const acl = { resourceType, resourceName, patternType, principal, host, operation, permission }
        this.list.push({ type: record.kind === 'acl' ? 'acl-added' : 'acl-removed', acl })
        return
      }
      case 'mirror':
        this.list.push(mirrorChange(before, record))
        return
      case 'removeMirror':
        this.list.push({ type: 'mirror-changed', mirror: record.name, outcome: 'deleted' })
        return
      case 'topicMirror':
        this.list.push(...copyChanges(before, record))
        return
      case 'schedule':
      case 'scheduleTick':
      case 'removeSchedule':
        this.list.push(...scheduleChanges(before, record))
        return
      case 'archive':
      case 'backup':
      case 'tierHead':
      case 'backupHead':
      case 'purgeTier':
      case 'removeTier':
      case 'mirrorManager':
      case 'promotedName':
      case 'copiedAcl':
      case 'partitionChange':
      case 'queueMove':
      case 'cancelQueuedMove':
      case 'brokerHost':
      case 'brokerLineage':
      case 'internalTopic':
      case 'restore':
      case 'topicRestore':
      case 'topicSource':
      case 'topicRollback':
      case 'restoreGap':
      case 'producerIds':
      case 'schemaIdSkips':
      case 'schemaPredecessor':
      case 'jobTopic':
      case 'letterTopic':
      case 'purgedExcluded':
      case 'missedMarker':
      case 'deletedPartition':
      case 'checkedEpochs':
      case 'request':
      case 'origin':
      case 'history':
    }
  }

  #addCreation(record: TopicRecord): void {
    const { topicId, name: topic } = record
    const partitions = this.#after.topics.get(topicId)?.partitions ?? []
    const { replicationFactor } = replicationFactorRange(partitions)
    const partitionCount = partitions.length
    // The topic's initial settings are added to this change.
    this.#draft(`topic ${topicId}`, { type: 'topic-created', topic, topicId, partitionCount, replicationFactor })
  }

  #addPartition(record: PartitionRecord): void {
    const old = this.#before.topics.get(record.topicId)
    if (record.partition !== old?.partitions.length) return
    const partitionTotal = (this.#after.topics.get(old.id) ?? old).partitions.length
    const partitionCount = partitionTotal - old.partitions.length
    this.list.push({ type: 'partitions-added', topic: old.name, partitionCount, partitionTotal })
  }

  #addTopic(type: Change['type'], topic: TopicImage | undefined): void {
    if (topic === undefined) return
    const change = { type, topic: topic.name, topicId: topic.id, partitionCount: topic.partitions.length }
    const isEvicted = type === 'topic-purged' && this.list[0]?.type === 'topic-deleted'
    this.list.push(isEvicted ? { ...change, cause: 'deleted-topic-limit' } : change)
  }

  #addBrokerChange({ brokerId: broker, fenced, draining }: BrokerChangeRecord): void {
    if (fenced !== undefined) this.list.push({ type: fenced ? 'broker-fenced' : 'broker-unfenced', broker })
    if (draining !== undefined) this.list.push({ type: draining ? 'broker-draining' : 'broker-resumed', broker })
  }

  #addCredential({ kind, user, mechanism }: CredentialRecord | RemoveCredentialRecord): void {
    const draft = this.#draft(`user ${user}`, {
      type: this.#after.users.has(user) ? 'user-changed' : 'user-deleted',
      user
    })
    const mechanisms = kind === 'credential' ? (draft.setMechanisms ??= []) : (draft.removedMechanisms ??= [])
    mechanisms.push(mechanism)
  }

  #addLoss(record: ConfigRecord): void {
    const draft = this.#draft('losses', lossChange(record, this.#after.featureLevel))
    draft.settings ??= []
    if (record.value !== null) draft.settings.push({ key: record.key, after: record.value })
  }

  #addSetting(record: SettingRecord): void {
    // Unregistering a broker also removes the settings of its file, which is not a change of its own.
    if (record.kind === 'brokerFile' && !this.#after.brokers.has(record.brokerId)) return
    const { key, value } = record
    const [draft, entries] = this.#ownerOf(record)
    const old = entries?.get(key)
    draft.settings ??= []
    draft.settings.push({
      key,
      ...(old !== undefined && { before: recordedValue(key, old) }),
      ...(value !== null && { after: recordedValue(key, value) })
    })
  }

  /** Returns the change that a setting belongs to, and the earlier settings of the same resource. */
  #ownerOf(record: SettingRecord): readonly [Draft, ConfigEntries | undefined] {
    const { configs, quotas } = this.#before
    const type = 'config-changed'
    if (record.kind === 'quota') {
      const { entity } = record
      return [this.#draft(`quota ${entity}`, { type: 'quota-changed', entity }), quotas.get(entity)]
    }
    if (record.kind === 'groupConfig') {
      return [this.#draft(`group ${record.group}`, { type, group: record.group }), configs.groups.get(record.group)]
    }
    if (record.kind === 'brokerFile') {
      const broker = record.brokerId
      return [this.#draft(`file ${broker}`, { type, broker }), configs.files.get(broker)]
    }
    const { scope, name } = record
    if (scope === 'topic') {
      const topic = this.#after.topics.get(name)?.name ?? name
      return [this.#draft(`topic ${name}`, { type, topic }), configs.topics.get(name)]
    }
    if (name === '') return [this.#draft('cluster', { type }), configs.cluster]
    return [this.#draft(`broker ${name}`, { type, broker: Number(name) }), configs.brokers.get(Number(name))]
  }

  /** Returns the draft for `key`. If there is none, `initial` becomes the draft and is appended to the list. */
  #draft(key: string, initial: Draft): Draft {
    return getOrCreate(this.#drafts, key, () => {
      this.list.push(initial)
      return initial
    })
  }
}

function recordedValue(key: string, value: string): string {
  const shown = redactSetting(key, value)
  return shown.length > VALUE_CHARS_MAX ? `${shown.slice(0, VALUE_CHARS_MAX)}...` : shown
}
