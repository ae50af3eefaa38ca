// The consumer group of a seed: its members, what they were promised, and whether it works after the healing.

import { GroupHistory } from './checkers/group-history.ts'
import type { SimCluster } from './cluster.ts'
import { GroupMember, type GroupDependencies } from './group-member.ts'
import type { GroundTruth } from './history.ts'
import type { Plan } from './plan.ts'

export class GroupUnderTest {
  groundTruth: GroundTruth | undefined
  readonly members: readonly GroupMember[]
  readonly #deps: GroupDependencies

  constructor(cluster: SimCluster, { group, script, topics }: Plan, isStopping: () => boolean) {
    const history = new GroupHistory((promise, what) => {
      // Bits of the offsets topic itself may have flipped.
      const isLossy = [...(this.groundTruth?.lossy ?? [])].some((log) => log.startsWith('__consumer_offsets-'))
      if (!isLossy) cluster.world.fail('group', `${promise}: ${what}`)
    })
    this.#deps = {
      groupId: 'g',
      cluster,
      script,
      history,
      isStopping,
      protocol: group.protocol,
      partitions: topics.flatMap(({ name: topic, partitions }) =>
        Array.from({ length: partitions }, (_, partition) => ({ topic, partition }))
      )
    }
    this.members = Array.from({ length: group.members }, (_, index) => new GroupMember(`m${index}`, this.#deps))
  }

  /** Why not every partition has one member whose commits were accepted since then; undefined: it has. */
  troubleSince(sinceMs: number): string | undefined {
    const running = this.members.filter(({ servedAtMs }) => servedAtMs !== undefined)
    if (running.length === 0) return undefined
    const served = running.flatMap(({ owned, servedAtMs }) => (servedAtMs! > sinceMs ? owned : []))
    const wanted = this.#deps.partitions.map(({ partition, topic }) => `${topic}-${partition}`)
    if (served.toSorted().join() === wanted.toSorted().join()) return undefined
    return `served are ${served.join(', ') || 'none'} (${running.map(({ detail }) => detail).join('; ')})`
  }
}
