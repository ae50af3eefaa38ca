// Creates the components that use the bucket: tiered storage, backups and restores.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { LoadNode } from '../../../src/lib/archive/manifest-node.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { isRestoring } from '../../../src/lib/metadata/restore.ts'
import type { Handler, Ports } from '../../../src/lib/ports.ts'
import type { BucketStatus } from '../../../src/lib/rpc/messages.ts'
import { backupService } from './backup-service.ts'
import type { LogManager } from '../../log/log-manager.ts'
import type { SearchBatches } from '../../log/segment/timestamp-search.ts'
import type { Archives } from './archives.ts'
import { bucketProber } from './bucket-prober.ts'
import { RemoteReader } from './read/remote-reader.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import { createBackup } from './backup/create-backup.ts'
import type { Coordinators } from '../../wiring/coordinators.ts'
import type { ClusterMembership } from '../../wiring/membership.ts'
import { createRestore } from './restore/create-restore.ts'
import { createTiering } from './tier/create-tiering.ts'

export interface Remote {
  readonly forClients: readonly Handler[]
  readonly forBrokers: readonly Handler[]
  /** Undefined if neither the broker nor the cluster has a bucket. */
  status(): BucketStatus | undefined
  takeLastPoint(): Promise<void>
  close(): void
}

interface RemoteBackends {
  readonly access: Access
  readonly archives: Archives
  readonly coordinators: Coordinators
  readonly logs: LogManager
  readonly memory: MemoryBudget
  readonly replicas: ReplicaManager
  readonly search: SearchBatches | undefined
}

interface RemotePart {
  readonly forBrokers?: readonly Handler[]
  /** Sentences for the health report. They name no topics. */
  problems?(): readonly string[]
  warnings?(): readonly string[]
  close?(): void
}

export function createRemote(ports: Ports, membership: ClusterMembership, backends: RemoteBackends): Remote {
  const { archives, logs, memory, search } = backends
  let opened: RemoteReader | undefined
  const reader = () => (opened ??= new RemoteReader({ ...ports, source: archives, search }, memory.remoteCacheBytes))
  memory.caches.addReserved('remoteCache', {
    get bytes() {
      return opened?.cachedBytes ?? 0
    },
    get bytesMax() {
      return opened === undefined && archives.url === '' ? 0 : memory.remoteCacheBytes
    }
  })
  logs.openRemote = (root) => reader().open(root)
  const loadNode: LoadNode = (ref) => reader().loadNode(ref)
  const reads = { problems: () => opened?.problems() ?? [], close: () => opened?.close() }
  const tiering = createTiering(ports, membership, { ...backends, loadNode })
  const restore = createRestore(ports, membership, backends)
  const backup = createBackup(ports, membership, { ...backends, tiering })
  const parts: RemotePart[] = [tiering, backup, reads, restore]
  return {
    forClients: backupService({
      access: backends.access,
      image: membership.image,
      probeBucket: bucketProber(ports, archives, membership.image),
      verifyBackup: (request, caller) => backup.verify(request, caller),
      describeBackup: (caller) => backup.describe(caller),
      restoreCluster: (request, caller) => restore.admin.start(request, caller),
      restoreTopic: (request, caller) => restore.admin.restoreTopic(request, caller),
      describeRestore: (topic) => restore.admin.describe(topic)
    }),
    forBrokers: parts.flatMap((part) => part.forBrokers ?? []),
    status: () => {
      if (archives.url === '' && membership.image().remote.archives.size === 0) return undefined
      return {
        url: archives.url,
        restoring: isRestoring(membership.image()),
        problems: [...new Set(parts.flatMap((part) => part.problems?.() ?? []))],
        warnings: parts.flatMap((part) => part.warnings?.() ?? [])
      }
    },
    takeLastPoint: backup.takeLastPoint,
    close: () => {
      for (const part of parts) part.close?.()
      archives.close()
    }
  }
}
