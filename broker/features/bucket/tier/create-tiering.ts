// Creates the components of tiered storage. No task runs unless the broker or the cluster has a bucket.

import type { LoadNode } from '../../../../src/lib/archive/manifest-node.ts'
import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { currentArchive, isTieringEnabled } from '../../../../src/lib/metadata/remote.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import { currentImage } from '../../../cluster/metadata-barrier.ts'
import type { LogManager } from '../../../log/log-manager.ts'
import { ArchiveKeeper } from '../archive-keeper.ts'
import type { Archives } from '../archives.ts'
import { tierPreparation } from './head-recovery.ts'
import { PointHeads } from './point-heads.ts'
import { tierConfirmation } from './tier-confirmation.ts'
import { TierManager } from './tier-manager.ts'
import { tierSlots } from './transfer-slots.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import type { Coordinators } from '../../../wiring/coordinators.ts'
import type { ClusterMembership } from '../../../wiring/membership.ts'

/** A failed request stops being reported after this many upload intervals, because it may never be repeated. */
const FAULT_INTERVALS = 2

export interface Tiering {
  /** Starts to repair the tier objects among `damage` whose records this broker has. */
  repair(damage: readonly Damage[]): void
  problems(): readonly string[]
  warnings(): readonly string[]
  close(): void
}

interface TieringBackends {
  readonly archives: Archives
  readonly coordinators: Coordinators
  readonly loadNode: LoadNode
  readonly logs: LogManager
  readonly memory: MemoryBudget
  readonly replicas: ReplicaManager
}

export function createTiering(
  ports: Ports,
  { adminCalls, brokerEpoch, brokerId, image, link, live: { values: config }, metadata, peers }: ClusterMembership,
  { archives, loadNode, logs, memory, replicas }: TieringBackends
): Tiering {
  const points = new PointHeads(archives, ports.timers)
  const slots = tierSlots(memory.remoteTransferBytes)
  const context = {
    ...ports,
    archives,
    brokerEpoch,
    brokerId,
    config,
    image,
    link,
    loadNode,
    points,
    slots,
    currentImage: () => currentImage({ ...ports, calls: adminCalls, image })
  }
  const hasBucket = archives.url !== ''
  let keeper: ArchiveKeeper | undefined
  let manager: TierManager | undefined
  let isClosed = false
  logs.checkRemote = tierConfirmation(context, replicas, () => manager?.repairs)
  replicas.preparations.all.unshift(tierPreparation(context))
  metadata.subscribe((delta, _previous, { configs, remote }) => {
    if (isClosed) return Promise.resolve()
    if (hasBucket) keeper ??= new ArchiveKeeper(context)
    if (
      hasBucket ||
      remote.archives.size > 0 ||
      [...delta.changedTopicConfigs].some((id) => isTieringEnabled(configs.topics.get(id)))
    ) {
      manager ??= new TierManager(context, replicas, () => peers.lowBrokers().size > 0)
    }
    keeper?.refresh()
    manager?.refresh()
    return Promise.resolve()
  })
  ports.metrics.onScrape((samples) => manager?.sample(samples))
  return {
    repair: (damage) => manager?.repairs.add(damage),
    problems: () => {
      const sinceMs = ports.clock.wallMs() - FAULT_INTERVALS * config['remote.upload.interval.ms']
      const tasks = [...(keeper?.fault.problems ?? []), ...(manager?.problems() ?? [])]
      const requests = archives.faults.filter(({ lastMs }) => lastMs >= sinceMs).map(({ message }) => message)
      const waiting = [...replicas.preparations.failures.values()].slice(0, 1)
      const lacksBucket =
        !hasBucket &&
        currentArchive(image()) !== undefined &&
        [...image().configs.topics.values()].some(isTieringEnabled)
      return [
        ...(tasks.length > 0 ? tasks : requests),
        ...waiting.map((reason) => `a partition is unavailable until its leader has read the bucket: ${reason}`),
        ...(lacksBucket ? ['remote.storage.url is not set, so this broker uploads no segments of tiered topics'] : [])
      ]
    },
    warnings: () =>
      hasBucket && !supports(image(), 'remoteStorage')
        ? ['the bucket is not used until `weir cluster upgrade finalize` has been run']
        : (keeper?.warnings ?? []),
    close: () => {
      isClosed = true
      keeper?.close()
      manager?.close()
    }
  }
}
