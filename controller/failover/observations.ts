// Derives the facts that elections use from the brokers' heartbeats.

import { DiskState } from '../../src/lib/base/disk-state.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Observations } from '../state/leaders/facts.ts'
import type { BrokerSessions } from './broker-sessions.ts'

/**
 * A broker gives up its leaderships only after its disk has been full for `FULL_MS` milliseconds. The new leader's disk
 * must not have been full in the last `SPACE_MS` milliseconds. Without these delays, brokers that share a disk would
 * pass leadership back and forth, because they notice changes in free space at different times.
 */
const FULL_MS = 2_000
const SPACE_MS = 3_000

export function observe(image: MetadataImage, sessions: BrokerSessions): Observations {
  const brokers = [...image.brokers.keys()]
  const responsive = new Set(sessions.responsive())
  const inState = (state: DiskState) => [...responsive].filter((id) => sessions.diskState(id) === state)
  return {
    unresponsive: brokers.filter((id) => !responsive.has(id)),
    disconnections: disconnectionsOf(image, sessions),
    hung: inState(DiskState.HUNG),
    recentlyHung: sessions.suspectDisks(),
    tested: inState(DiskState.RESPONSIVE),
    full: sessions.fullFor(FULL_MS),
    recentlyFull: sessions.fullWithin(SPACE_MS),
    corrupt: brokers.flatMap((brokerId) =>
      sessions.corruptRanges(brokerId).map(({ partition, topic }) => ({ brokerId, topic, partition }))
    )
  }
}

/** Returns the brokers to which leadership should not move back yet. */
export function unfitBrokers(image: MetadataImage, sessions: BrokerSessions): readonly number[] {
  // Ignore corruption that affects all replicas. It may persist for a long time, and no other leader would be better.
  const repairing = [...image.brokers.keys()].filter((id) => sessions.corruptRanges(id).some((one) => !one.noGoodCopy))
  return [...disconnectionsOf(image, sessions).keys(), ...sessions.suspectDisks(), ...sessions.fullFor(0), ...repairing]
}

/**
 * Returns the pairs of unfenced brokers that both report each other as unreachable. One-sided reports are ignored:
 * they suggest a paused or overloaded broker, which the session timeout handles. A suspicion is enough as the second
 * report, because in a large cluster the second broker starts to ping only once it has been told of the first.
 */
export function disconnectionsOf(
  { brokers }: MetadataImage,
  sessions: Pick<BrokerSessions, 'disconnectedPeers' | 'isSuspecting'>
): Observations['disconnections'] {
  const unfenced = [...brokers.values()].filter(({ fenced }) => !fenced)
  const reports = new Map(unfenced.map(({ id }) => [id, new Set(sessions.disconnectedPeers(id))]))
  const disconnections = new Map<number, number[]>()
  const add = (id: number, other: number) => getOrCreate(disconnections, id, () => []).push(other)
  for (const [id, others] of reports) {
    for (const other of others) {
      if (other === id || !reports.has(other)) continue
      if (reports.get(other)!.has(id)) add(id, other)
      else if (sessions.isSuspecting(other, id)) {
        add(id, other)
        add(other, id)
      }
    }
  }
  return disconnections
}
