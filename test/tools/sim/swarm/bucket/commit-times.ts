// Remembers when the high watermarks of an internal topic advanced, to tell which requests a restore point includes.

import { partitionKey } from '../../../../../src/lib/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../../../src/lib/archive/backup/point.ts'
import type { Swarm } from '../swarm.ts'

export class CommitTimes {
  readonly #topic: string
  /** Indexed by partition. */
  readonly #commits: { readonly endOffset: number; readonly atMs: number }[][] = []

  constructor(swarm: Swarm, topic: string) {
    const { cluster, world } = swarm
    this.#topic = topic
    if (!swarm.has('bucket restore')) return
    const check = world.onSettled!
    world.onSettled = (name) => {
      check(name)
      for (const replica of cluster.machines.get(name)?.broker?.replicas.partitions() ?? []) {
        if (replica.topic !== topic) continue
        const commits = (this.#commits[replica.index] ??= [])
        const endOffset = replica.log.highWatermark
        if (endOffset > (commits.at(-1)?.endOffset ?? 0)) commits.push({ endOffset, atMs: world.nowMs })
      }
    }
  }

  /** Returns the time of the partition's first commit that the point lacks, or Infinity if it has all. */
  cutMs({ image, partitions }: RestorePoint, partition: number): number {
    const topicId = image.topicIdByName.get(this.#topic) ?? ''
    const cut = partitions.get(partitionKey({ topicId, partition }))?.endOffset ?? 0
    return this.#commits[partition]?.find(({ endOffset }) => endOffset > cut)?.atMs ?? Infinity
  }
}
