// Asks the group coordinators which groups are worker queues.

import { NODE } from '../../src/lib/base/principal.ts'
import { findWorkerQueues } from '../../src/lib/config/worker-queue-lookup.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { BrokerCalls } from './broker-calls.ts'

export function fetchWorkerQueues(calls: BrokerCalls, image: MetadataImage, groups: readonly string[]) {
  return findWorkerQueues(image, groups, (brokerId, request, timeoutMs) =>
    calls.call(brokerId, methods.queues.describeQueue, request, { principal: NODE, timeoutMs })
  )
}
