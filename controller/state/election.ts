// Elects partition leaders.
//
// A clean election takes the first assigned replica that is in the ISR and may lead. An unclean election, if configured
// or requested, takes the first assigned replica that may lead, in sync or not. The other replicas then truncate their
// logs to its log, so acknowledged records may be lost.

import { topicSetting } from '../../src/config/keys.ts'
import { isActive, NO_CONFIGS, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'

/** Whether a broker may take a leadership. */
export type CanLead = (brokerId: number) => boolean

export interface Elected {
  /** -1 = no replica can lead. */
  readonly leader: number
  readonly unclean: boolean
}

export function electLeader(
  partition: Pick<PartitionImage, 'replicas' | 'isr'>,
  canLead: CanLead,
  uncleanAllowed: boolean
): Elected {
  const able = partition.replicas.filter(canLead)
  const inSync = able.find((id) => partition.isr.includes(id))
  if (inSync !== undefined) return { leader: inSync, unclean: false }
  const first = able[0]
  return uncleanAllowed && first !== undefined ? { leader: first, unclean: true } : { leader: -1, unclean: false }
}

/** Accepts the brokers that are registered, unfenced and not draining in `image`. */
export function activeIn(image: MetadataImage): CanLead {
  return (brokerId) => isActive(image.brokers.get(brokerId))
}

/** Accepts the brokers that are registered and unfenced in `image`. They may be draining. */
export function unfencedIn(image: MetadataImage): (brokerId: number) => boolean {
  return (brokerId) => image.brokers.get(brokerId)?.fenced === false
}

export function uncleanElectionEnabled(image: MetadataImage, topicId: string): boolean {
  return topicSetting(image.configs.topics.get(topicId) ?? NO_CONFIGS, 'unclean.leader.election.enable')
}
