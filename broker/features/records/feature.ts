// Creates the gRPC `Records` service.

import { QuotaWaits } from '../../../src/lib/access/quota-waits.ts'
import { TaskQueue } from '../../../src/lib/base/task-queue.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { stream, unary } from '../../../src/lib/ports.ts'
import { methods, withIndexedRecords } from '../../../src/lib/rpc/protos.ts'
import { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import { coordinatorPartition } from '../../coordinator/coordinator-location.ts'
import { serveForwardedAppends } from './publish/leader-append.ts'
import { Publisher } from './publish/publisher.ts'
import { Subscriptions } from './subscribe/subscriptions.ts'
import type { BrokerCore, Feature } from '../../core.ts'

export function createRecords(core: BrokerCore): Feature {
  const { config, image } = core
  const shared = {
    ...core,
    barrier: new MetadataBarrier({ ...core, calls: core.adminCalls }),
    readiness: () => core.readiness.current
  }
  const publishing = {
    ...shared,
    quotaWaits: new QuotaWaits(core),
    producerIdExpirationMs: () => config['producer.id.expiration.ms']
  }
  const publisher = new Publisher(publishing)
  const subscriptions = new Subscriptions({
    ...shared,
    decodings: new TaskQueue(core.timers),
    recompress: core.replicas.recompress,
    openFilesMax: core.disk.openFilesMax(),
    streamsMax: config['grpc.max.concurrent.streams'],
    coordinatorOf: (group) => coordinatorPartition(image(), OFFSETS_TOPIC, group)?.leader ?? -1,
    dialsWithTls: config['tls.mode'] === 'used' || config['tls.mode'] === 'required'
  })
  return {
    forClients: [
      unary(withIndexedRecords(methods.records.publish), (request, caller) => publisher.publish(request, caller)),
      stream(methods.records.subscribe, (incoming, caller) => subscriptions.serve(incoming, caller))
    ],
    forBrokers: [
      stream(methods.replica.appendPublished, (incoming, caller) => serveForwardedAppends(publishing, incoming, caller))
    ],
    metadataChanged: (_change, previous, next) => subscriptions.metadataChanged(previous, next),
    duringDrain: (drained, timeoutMs) => subscriptions.handOver(drained, timeoutMs),
    close: async () => {
      await Promise.all([publisher.close(), subscriptions.close()])
    }
  }
}
