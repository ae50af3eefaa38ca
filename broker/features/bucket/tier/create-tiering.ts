// Creates the components of tiered storage. No task runs unless the broker or the cluster has a bucket.

import type { LoadNode } from '../../../../src/lib/archive/manifest-node.ts'
import type { Damage } from '../../../../src/lib/archive/walk.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { currentArchive, isTieringEnabled } from '../../../../src/lib/metadata/remote.ts'
import { currentImage } from '../../../cluster/metadata-barrier.ts'
import { ArchiveKeeper } from '../archive-keeper.ts'
import type { CheckRemote } from '../../../log/tier/remote-records.ts'
import type { LeaderPreparation } from '../../../replica/leader-preparations.ts'
import { tierPreparation } from './head-recovery.ts'
import { PointHeads } from './point-heads.ts'
import { tierConfirmation } from './tier-confirmation.ts'
import { TierManager } from './tier-manager.ts'
import { tierSlots } from './transfer-slots.ts'
import type { BucketCore, BucketPart } from '../bucket-part.ts'

/** A failed request stops being reported after this many upload intervals, because it may never be repeated. */
const FAULT_INTERVALS = 2

export interface Tiering extends BucketPart {
  readonly check: CheckRemote
  readonly preparation: LeaderPreparation
  /** Starts to repair the tier objects among `damage` whose records this broker has. */
  repair(damage: readonly Damage[]): void
}

export function createTiering(core: BucketCore, loadNode: LoadNode): Tiering {
  const { archives, config, image, peers, replicas } = core
  const context = {
    ...core,
    loadNode,
    points: new PointHeads(archives, core.timers),
    slots: tierSlots(core.memory.remoteTransferBytes),
    currentImage: () => currentImage({ ...core, calls: core.adminCalls })
  }
  const hasBucket = archives.url !== ''
  let keeper: ArchiveKeeper | undefined
  let manager: TierManager | undefined
  let isClosed = false
  core.metrics.onScrape((samples) => manager?.sample(samples))
  return {
    check: tierConfirmation(context, replicas, () => manager?.repairs),
    preparation: tierPreparation(context),
    metadataChanged: (delta, _previous, { configs, remote }) => {
      if (isClosed) return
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
    },
    repair: (damage) => manager?.repairs.add(damage),
    problems: () => {
      const sinceMs = core.clock.wallMs() - FAULT_INTERVALS * config['remote.upload.interval.ms']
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
