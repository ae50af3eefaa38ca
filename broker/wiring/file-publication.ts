// Determines which settings of its configuration file a broker still has to send to the controller.

import { supports } from '../../src/lib/base/features.ts'
import { levelTwoNames, isPublished, publishedSettings } from '../../src/lib/config/broker-files.ts'
import type { Logger } from '../../src/lib/ports.ts'
import type { BrokerLifecycleHooks } from '../cluster/broker-lifecycle.ts'
import type { ClusterMembership } from './membership.ts'

export function createFilePublication(
  { brokerId, image, live }: ClusterMembership,
  logger: Logger
): BrokerLifecycleHooks['unpublishedFile'] {
  const published = publishedSettings(live.file)
  const file = { settings: [...published].map(([key, value]) => ({ key, value })) }
  let needsWarning = levelTwoNames(published).length > 0
  return () => {
    const current = image()
    if (supports(current, 'liveConfig')) return isPublished(current, brokerId, published) ? undefined : file
    if (needsWarning && current.brokers.has(brokerId)) {
      needsWarning = false
      logger.warn('settings do not apply as written until `weir cluster upgrade finalize` has been run', {
        settings: levelTwoNames(published).join()
      })
    }
    return undefined
  }
}
