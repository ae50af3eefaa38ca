// Checks that replicas share a host only if there are too few hosts (B6). It takes the hosts from the simulated
// machines, not from the metadata.

import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { SimCluster } from '../cluster.ts'

/** Checks each new partition. The simulation must not create any with an explicit assignment. */
export class HostPlacement {
  readonly #cluster: SimCluster
  #image: MetadataImage | undefined

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
  }

  /** Call this method after each event on a controller. */
  check(): void {
    const { image, world } = this.#cluster
    const before = this.#image
    this.#image = image
    if (before === undefined || image?.offset !== before.offset + 1) return
    if (findMissingHostId(this.#cluster, before) !== undefined) return
    const found = findColocation(
      this.#cluster,
      ({ id }, index) => !before.deletedTopics.has(id) && before.topics.get(id)?.partitions[index] === undefined
    )
    if (found !== undefined) world.fail('placement', found)
  }
}

export function findMissingHostId(cluster: SimCluster, { brokers, featureLevel }: MetadataImage): string | undefined {
  const wrong = [...brokers.values()].find(
    ({ hostId, id }) => hostId !== (featureLevel < 3 ? undefined : cluster.hostOf(id))
  )
  return wrong && `B6: broker ${wrong.id} has host id ${wrong.hostId} at feature level ${featureLevel}`
}

/** Describes a chosen partition that could be spread over more hosts. The cluster knows them from feature level 3. */
export function findColocation(
  cluster: SimCluster,
  isChosen: (topic: { readonly id: string; readonly name: string }, partition: number) => boolean = () => true
): string | undefined {
  if (!cluster.hasSharedHosts) return undefined
  const { brokers, featureLevel, topics } = cluster.image!
  if (featureLevel < 3) return undefined
  const staying = [...brokers.values()].filter(({ intent }) => intent?.startsWith('decommission') !== true)
  const available = new Set(staying.map(({ id }) => cluster.hostOf(id))).size
  for (const topic of topics.values()) {
    for (const [partition, { replicas }] of topic.partitions.entries()) {
      const hosts = replicas.map((id) => cluster.hostOf(id))
      if (new Set(hosts).size >= Math.min(hosts.length, available) || !isChosen(topic, partition)) continue
      return `B6: ${topic.name}-${partition} is on ${hosts.join()}, although ${available} hosts are available`
    }
  }
  return undefined
}
