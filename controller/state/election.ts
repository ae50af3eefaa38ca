// Tells from the metadata which brokers an election may consider. The elections themselves are in leaders/.

import { topicSetting } from '../../src/lib/config/resolver.ts'
import { isActive, type MetadataImage } from '../../src/lib/metadata/image.ts'

/** Returns true if a broker is eligible to become a leader. */
export type CanLead = (brokerId: number) => boolean

/** Returns a predicate for the brokers that are registered, unfenced and not draining in `image`. */
export function activeIn(image: MetadataImage): CanLead {
  return (brokerId) => isActive(image.brokers.get(brokerId))
}

/** Returns a predicate for the brokers that are registered and unfenced in `image`, including draining brokers. */
export function unfencedIn(image: MetadataImage): (brokerId: number) => boolean {
  return (brokerId) => image.brokers.get(brokerId)?.fenced === false
}

export function uncleanElectionEnabled(image: MetadataImage, topicId: string): boolean {
  return topicSetting(image, topicId, 'unclean.leader.election.enable')
}
