// Implements Kafka's DescribeLogDirs for the Kafka and gRPC listeners. It reports the size of the data directory and
// of each replica.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { actionOf } from '../../../src/lib/access/operations.ts'
import { throwIf } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { DiskError, type Disk, type DiskSpace } from '../../../src/lib/ports.ts'
import type { CompactionProgress } from '../../log/compaction/log-compaction.ts'
import type { ReplicaManager } from '../replica-manager.ts'

export interface LogDirDependencies {
  readonly access: Access
  readonly replicas: ReplicaManager
  readonly disk: Disk
  /** The value of data.dir. */
  readonly dir: string
}

export interface ReplicaSize {
  readonly topic: string
  readonly partition: number
  /** The total size of the segments, excluding indexes. */
  readonly sizeBytes: number
  /** See `Partition.offsetLag`. */
  readonly offsetLag: number
  /** Null when the topic is not compacted. */
  readonly compaction: CompactionProgress | null
  readonly rejectsWrites?: true
}

/** The data directory. Its total and usable bytes are -1 if the operating system does not report them. */
export interface LogDir extends DiskSpace {
  readonly path: string
  readonly replicas: readonly ReplicaSize[]
}

/** Rejects with a WeirError if the principal is not authorized to describe the cluster. */
export async function describeLogDir(
  { access, replicas, disk, dir }: LogDirDependencies,
  principal: Principal
): Promise<LogDir> {
  throwIf(access.authorize(principal, actionOf('Data/DescribeLogDir')))
  const space = await disk.space(dir).catch((error: unknown) => {
    if (error instanceof DiskError) return undefined
    throw error
  })
  return {
    path: dir,
    ...(space !== undefined && space.totalBytes > 0 ? space : { totalBytes: -1, usableBytes: -1 }),
    replicas: replicas.partitions().map(({ topic, index, log, offsetLag, heldWrites }) => ({
      topic,
      partition: index,
      sizeBytes: log.sizeBytes,
      offsetLag,
      ...(heldWrites && { rejectsWrites: true as const }),
      compaction: log.compaction.progress ?? null
    }))
  }
}
