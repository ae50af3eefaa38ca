// Corrupts the files of a test log, and repairs the log from an intact replica.

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { readReplica } from '../../../../broker/replica/recovery/replica-read.ts'
import type { LogFixture } from './log-fixture.ts'

export function flip({ disk }: Pick<LogFixture, 'disk'>, path: string, at: number, mask = 1): void {
  const bytes = disk.copyOf(path)
  bytes[at]! ^= mask
  disk.put(path, bytes)
}

export async function repair(log: PartitionLog, peer: PartitionLog): Promise<void> {
  for (const range of log.corruptRanges) {
    await log.repairer.repair(range, async (request) => {
      const { batches, found } = await readReplica(peer, request)
      return found ? batches : undefined
    })
  }
}
