// Applies the changes to mirror `m` to the metadata of a cluster with three brokers.

import type { AlterMirror, MirrorChange } from '../../../../controller/state/mirror/mirror-request.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import type { MirrorChanges, SourceTopic, TopicStop } from '../../../../src/lib/metadata/mirror-changes.ts'
import type { MirrorImage, TopicMirror } from '../../../../src/lib/metadata/mirror.ts'
import { MIRROR } from '../../src/lib/metadata/samples.ts'
import { nameOf, StateCluster } from './cluster.ts'

export const PLACEMENT = { defaults: { partitions: 1, replicationFactor: 3 }, partitionsMax: 100_000, seed: 1 }

export function sourceTopic(name: string, startOffsets = [40], more: Partial<SourceTopic> = {}): SourceTopic {
  return { name, sourceTopicId: `source-${name}`.slice(0, 32), startOffsets, configs: [], ...more }
}

export class MirrorCluster extends StateCluster {
  static with(...topics: readonly SourceTopic[]): MirrorCluster {
    const cluster = new MirrorCluster().brokers(1, 2, 3)
    cluster.alter({ action: 'create', ...MIRROR })
    cluster.sync(...topics)
    return cluster
  }

  get mirror(): MirrorImage {
    return this.image.mirrors.get('m')!
  }
  get managerEpoch(): number {
    return this.mirror.manager.epoch
  }
  copy(name = 't'): TopicMirror {
    return topicByName(this.image, name)!.mirror!
  }

  /** Returns the name of the command's error, or those of its items joined by commas. */
  alter(change: MirrorChange, { brokerId = 1, ...more }: Partial<AlterMirror> = {}): string {
    const newTopicIds = change.action === 'syncTopics' ? change.topics.map((_, at) => `${at}@${this.image.offset}`) : []
    const command: AlterMirror = {
      kind: 'alterMirror',
      name: 'm',
      brokerId,
      brokerEpoch: this.epoch(brokerId),
      change,
      validateOnly: false,
      placement: PLACEMENT,
      newTopicIds,
      ...more
    }
    const result = this.try(command)
    return result.ok ? result.value.map((error) => (error ? errorName(error.code) : '')).join() : nameOf(result)
  }

  sync(...topics: readonly SourceTopic[]): string {
    return this.alter({ action: 'syncTopics', managerEpoch: this.managerEpoch, topics })
  }

  /** Stops topic `t` as the leader of its first partition. */
  stop(more: Partial<TopicStop> = {}, brokerId = this.partition().leader): string {
    const { leaderEpoch } = this.partition()
    const stop = { topicId: this.topicId(), generation: 0, partition: 0, leaderEpoch, code: 'gap', reason: 'lost' }
    return this.alter({ action: 'stopTopics', managerEpoch: -1, topics: [{ ...stop, ...more }] }, { brokerId })
  }

  promote(names: readonly string[], more: Partial<MirrorChanges['promote']> = {}): string {
    const topicIds = names.map((name) => this.topicId(name))
    return this.alter({
      action: 'promote',
      managerEpoch: this.managerEpoch,
      topicIds,
      force: false,
      ends: [],
      partitionEnds: [],
      finish: false,
      ...more
    })
  }
}
