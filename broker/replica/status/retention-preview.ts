// Computes what this broker would delete after a configuration change that shortens the retention, discards a tier, or
// turns off the holds of queues.

import { authorizeConfigs } from '../../../src/lib/access/config-access.ts'
import { Semaphore } from '../../../src/lib/base/async.ts'
import { throwIf, WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { ADMIN_KEYS, normalizeValue } from '../../../src/lib/config/admin-keys.ts'
import type { AdminResource } from '../../../src/lib/config/admin-resources.ts'
import { releaseChosenValues } from '../../../src/lib/config/deletion-settings.ts'
import { lookup, parseValue, unknownKey, type BrokerConfig } from '../../../src/lib/config/keys.ts'
import { MetadataDelta } from '../../../src/lib/metadata/delta.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { checkItemCount } from '../../../src/lib/metadata/item-limit.ts'
import { isJobHold } from '../../../src/lib/rpc/cleanup-holds.ts'
import type { PreviewRetentionRequest, ReplicaRetention } from '../../../src/lib/rpc/messages.ts'
import type { CleanupSettings } from '../../log/cleanup/log-cleanup.ts'
import { isShorter, NO_LIMITS, type RetentionLimits } from '../../log/retention.ts'
import { readFault } from '../fetch/read-fault.ts'
import { CONCURRENT_LOOKUPS_MAX } from '../fetch/read-pacer.ts'
import type { LookupDependencies } from '../lookup.ts'
import type { Partition } from '../partition.ts'
import { TopicConfigs } from '../topic-configs.ts'
import { isTierDiscarded } from '../topic-log-config.ts'
import { reportHolds, visibleHolds } from './hold-report.ts'

type Deletion = Omit<ReplicaRetention, 'partition' | 'topic'>

export interface RetentionPreviewDependencies extends LookupDependencies {
  readonly config: BrokerConfig
  /** The non-default settings that came from configuration files, environment variables or flags. */
  readonly staticConfig: ReadonlyMap<string, string>
}

/** Rejects with WeirError if the principal is not authorized, a setting is invalid, or the bucket fails. */
export async function previewRetention(
  deps: RetentionPreviewDependencies,
  principal: Principal,
  request: PreviewRetentionRequest
): Promise<ReplicaRetention[]> {
  const { access, config, replicas } = deps
  const brokerId = config['node.id']
  const resource: AdminResource =
    request.topic === ''
      ? { scope: 'broker', name: request.thisBroker ? String(request.brokerId ?? brokerId) : '' }
      : { scope: 'topic', name: request.topic }
  throwIf(authorizeConfigs(access, principal, 'describe', resource))
  const image = deps.image()
  const retentionIn = (version: MetadataImage) => {
    const configs = new TopicConfigs(brokerId, config, deps.staticConfig)
    configs.updateDefaults(version)
    return ({ index, topicId }: Partition) => {
      const { holds = [], retentionBytes, retentionMs } = configs.logOf(topicId, index, version)
      const { topic } = configs.of(topicId, version)
      const discardsTier = isTierDiscarded(topic, isPaused(holds))
      return { holds, retentionBytes, retentionMs, discardsTier, holdsJobs: topic['queue.hold.enable'] }
    }
  }
  const current = retentionIn(image)
  const next = retentionIn(withChange(image, resource, request))
  const releasesJobs = (partition: Partition) => current(partition).holdsJobs && !next(partition).holdsJobs
  const discardsRecords = (partition: Partition) =>
    partition.log.logStartOffset < partition.log.localLogStartOffset &&
    next(partition).discardsTier &&
    !current(partition).discardsTier
  const slots = new Semaphore(CONCURRENT_LOOKUPS_MAX)
  const previews = replicas
    .partitions()
    .filter(({ topic }) => request.topic === '' || topic === request.topic)
    .filter(
      (partition) =>
        releasesJobs(partition) ||
        discardsRecords(partition) ||
        isShorter(unlessPaused(next(partition)), unlessPaused(current(partition)))
    )
    .map(async (partition) => {
      const { index, topic } = partition
      const deletion = await slots.run(() => previewDeletion(partition, next(partition), releasesJobs(partition)))
      const total = discardsRecords(partition) ? withDiscardedTier(partition, deletion) : deletion
      return { topic, partition: index, ...total, holds: visibleHolds(access, principal, deletion.holds) }
    })
  return Promise.all(previews)
}

function isPaused(holds: Required<CleanupSettings>['holds']): boolean {
  return holds.some(({ kind }) => kind === 'paused')
}

function unlessPaused(settings: Required<CleanupSettings>): RetentionLimits {
  return isPaused(settings.holds) ? NO_LIMITS : settings
}

/** No hold keeps the records that are only in the bucket. Their size is an estimate. */
function withDiscardedTier({ log }: Partition, deletion: Deletion): Deletion {
  const { localLogStartOffset: end, logStartOffset: start } = log
  if ((deletion.logStartOffset ?? start) >= end) return deletion
  const { bytes, endOffset, startOffset } = log.tier.head!
  const sizeBytes = Math.round((bytes * (end - start)) / Math.max(endOffset - startOffset, end - start))
  return { ...deletion, records: end - start, sizeBytes, logStartOffset: end }
}

/** Resolves with what `settings` would delete in addition to the current ones. */
async function previewDeletion(
  { index, leader, log, topic }: Partition,
  settings: CleanupSettings,
  releasesJobs: boolean
): Promise<Deletion> {
  try {
    const [before, after] = await Promise.all([
      log.cleanup.preview(),
      log.cleanup.preview(settings, (hold) => !releasesJobs || !isJobHold(hold))
    ])
    return {
      records: Math.max(after.logStartOffset - before.logStartOffset, 0),
      sizeBytes: Math.max(after.deletedBytes - before.deletedBytes, 0),
      holds: leader === undefined ? [] : reportHolds(after),
      ...(after.logStartOffset > before.logStartOffset && { logStartOffset: after.logStartOffset }),
      ...(releasesJobs && after.compactionEnd > after.logStartOffset && { compactionEnd: after.compactionEnd })
    }
  } catch (error) {
    throwIf(readFault(topic, index, error))
    throw error
  }
}

function withChange(image: MetadataImage, resource: AdminResource, request: PreviewRetentionRequest): MetadataImage {
  checkItemCount(request.set)
  checkItemCount(request.unset)
  const scope = resource.scope === 'topic' ? 'topic' : 'broker'
  const name = scope === 'topic' ? image.topicIdByName.get(resource.name) : resource.name
  if (name === undefined) throw weirError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${resource.name} does not exist`)
  const delta = new MetadataDelta(image)
  for (const key of request.unset) delta.replay({ kind: 'config', scope, name, key, value: null })
  for (const { key, value: text } of request.set) {
    const definition = lookup(ADMIN_KEYS[scope], key)
    if (definition === undefined) throw new WeirError(unknownKey(ADMIN_KEYS[scope], scope, key))
    const value = normalizeValue(key, definition, text)
    const parsed = parseValue(key, definition, value)
    if (!parsed.ok) throw new WeirError(parsed.fault)
    delta.replay({ kind: 'config', scope, name, key, value })
  }
  const chosen = name === '' ? [...request.set.map(({ key }) => key), ...request.unset] : []
  for (const record of releaseChosenValues(image, chosen)) delta.replay(record)
  return delta.apply(image.offset)
}
