// Checks the brokers, topics and partitions in the committed metadata, and their changes between images.

import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { eligibleOf, type MetadataImage, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { awaitsLogEnds } from '../../../../src/lib/metadata/recovered-partition.ts'
import type { RareState } from '../coverage.ts'
import type { ObservedCluster } from './observed-cluster.ts'

export class MetadataSanity {
  readonly #cluster: ObservedCluster
  #image: MetadataImage | undefined
  readonly #names = new Set<string>()
  readonly #ids = new Set<string>()

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  check(): void {
    const next = this.#cluster.image
    const previous = this.#image
    if (next === undefined || next === previous || next.offset <= (previous?.offset ?? -1)) return
    this.#image = next
    if (next.nextProducerId < (previous?.nextProducerId ?? 0))
      this.#fail('the next producer id decreased, so producer ids are reused')
    if (next.brokers !== previous?.brokers) this.#checkBrokers(previous, next)
    if (next.brokers !== previous?.brokers || next.topics !== previous.topics) this.#checkMembers(previous, next)
    if (next.topics === previous?.topics) return
    for (const [id, topic] of next.topics) {
      const before = previous?.topics.get(id)
      if (before === topic) continue
      if (before === undefined && previous?.deletedTopics.has(id) !== true) this.#checkNewTopic(id, topic.name)
      topic.partitions.forEach((partition, index) => {
        this.#check(`${topic.name}-${index}`, before?.partitions[index], partition)
        // Check elections only between consecutive images, because the ISR may have changed in a skipped image.
        if (next.offset === (previous?.offset ?? -1) + 1) {
          this.#checkElection(`${topic.name}-${index}`, before?.partitions[index], partition)
        }
      })
    }
  }

  /** Checks that each broker incarnation has its own epoch (M9), and that a restarted broker leaves the ISR (P11). */
  #checkBrokers(previous: MetadataImage | undefined, next: MetadataImage): void {
    for (const [id, { epoch, incarnationId }] of next.brokers) {
      const before = previous?.brokers.get(id)
      if (before === undefined || (before.epoch === epoch && before.incarnationId === incarnationId)) continue
      if (epoch < before.epoch) this.#fail(`the epoch of broker ${id} decreased`)
      if (epoch === before.epoch) this.#fail(`two incarnations of broker ${id} have epoch ${epoch}`)
      if (next.offset !== previous!.offset + 1) continue
      for (const { name, partitions } of next.topics.values()) {
        // Below level 3 the last member stays. A sole replica has no other log to be compared with.
        const mustLeave = ({ isr, replicas }: PartitionImage) => (this.#comparesLogs ? replicas : isr).length > 1
        if (!partitions.some((partition) => partition.isr.includes(id) && mustLeave(partition))) continue
        this.#fail(`broker ${id} restarted but is still in an ISR of ${name}`)
      }
    }
  }

  /** Checks that a fenced broker leads no partition and joins no ISR (M8). It may remain in an ISR. */
  #checkMembers(previous: MetadataImage | undefined, { brokers, offset, topics }: MetadataImage): void {
    const before = previous?.offset === offset - 1 ? previous.topics : topics
    for (const [id, { fenced }] of brokers) {
      if (!fenced) continue
      for (const [topicId, { name, partitions }] of topics) {
        const held = partitions.findIndex(
          ({ isr, leader }, index) =>
            leader === id || (isr.includes(id) && before.get(topicId)?.partitions[index]?.isr.includes(id) !== true)
        )
        if (held < 0) continue
        this.#fail(
          `broker ${id} is fenced, but ${name}-${held} has leader ${partitions[held]!.leader} and ISR ` +
            partitions[held]!.isr.join()
        )
      }
    }
  }

  #checkNewTopic(id: string, name: string): void {
    if (this.#ids.has(id)) this.#fail(`topic id ${id} is reused for topic ${name}`)
    if (this.#names.has(name)) this.#reached('a topic is re-created')
    this.#ids.add(id)
    this.#names.add(name)
  }

  #check(name: string, before: PartitionImage | undefined, now: PartitionImage): void {
    if (before === now) return
    this.#checkEligible(name, now)
    if (!now.isr.every((id) => now.replicas.includes(id))) {
      this.#fail(`${name}: ISR ${now.isr.join(',')} is not a subset of replicas ${now.replicas.join(',')}`)
    }
    if (now.leader !== -1 && !now.isr.includes(now.leader)) {
      this.#fail(`${name}: leader ${now.leader} is not in ISR ${now.isr.join(',')}`)
    }
    if (before === undefined) return
    if (now.leaderEpoch < before.leaderEpoch) this.#fail(`${name}: the leader epoch decreased`)
    // Compare by value, because an image from another controller holds equal partitions as different objects.
    if (now.partitionEpoch <= before.partitionEpoch && JSON.stringify(before) !== JSON.stringify(now)) {
      this.#fail(`${name}: changed without a new partition epoch: ${JSON.stringify(before)} → ${JSON.stringify(now)}`)
    }
    if (now.leader !== before.leader && now.leaderEpoch === before.leaderEpoch && now.leader !== -1) {
      this.#fail(`${name}: the leader changed from ${before.leader} to ${now.leader} within epoch ${now.leaderEpoch}`)
    }
  }

  get #comparesLogs(): boolean {
    return supports(this.#image!, 'diskFaults')
  }

  #checkEligible(name: string, now: PartitionImage): void {
    const eligible = eligibleOf(now)
    // A broker that returns with an empty disk is not eligible.
    const mayHaveLostDisk = this.#cluster.brokers.some(({ disk }) => disk.damagedPaths.size > 0)
    if (now.isr.length + eligible.length === 0 && !mayHaveLostDisk && !awaitsLogEnds(now))
      this.#fail(`${name} has an empty ISR and no eligible replica`)
    if (!this.#comparesLogs && (eligible.length > 0 || 'unclean' in now || 'unverified' in now)) {
      this.#fail(`M11: ${name} has fields of feature level ${FEATURE_LEVELS.diskFaults}: ${JSON.stringify(now)}`)
    }
    if (eligible.some((id) => now.isr.includes(id) || !now.replicas.includes(id))) {
      this.#fail(`${name}: eligible replicas ${eligible.join()} are not all replicas outside ISR ${now.isr.join()}`)
    }
  }

  #checkElection(name: string, before: PartitionImage | undefined, now: PartitionImage): void {
    if (before === undefined) return
    const left = !before.replicas.every((id) => now.replicas.includes(id))
    if (left) this.#reached('a replica is removed from a partition')
    if (left && now.leaderEpoch === before.leaderEpoch) {
      this.#fail(`${name}: a replica was removed without a leader epoch bump`)
    }
    if (now.leader === before.leader) return
    if (now.leader === -1) this.#reached('a partition has no leader')
    else if (now.isr.includes(before.leader)) this.#reached('leadership moves although the old leader is in sync')
    else if (before.isr.length === 2) this.#reached('a leader is elected from an ISR of two')
    // Any replica may win a comparison. The replication checker verifies that it has the committed records.
    if (this.#comparesLogs && before.isr.length === 0) return this.#reached('a leader is elected by comparing logs')
    // The final step of a reassignment adds the new replica to the ISR and removes the old ones.
    if (now.leader !== -1 && !left && !now.leaderRecovering && !before.isr.includes(now.leader)) {
      this.#fail(`${name}: broker ${now.leader} was elected leader from outside ISR ${before.isr.join(',')}`)
    }
  }

  #reached(state: RareState): void {
    this.#cluster.world.coverage.reached(state)
  }
  #fail(what: string): void {
    this.#cluster.world.fail('metadata', what)
  }
}
