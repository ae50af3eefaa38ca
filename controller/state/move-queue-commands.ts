// Starts queued moves, so that no broker sends or receives more than a given number of replicas at a time.

import { isActive, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { reassigningPartitions } from '../../src/lib/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'
import type { Elector } from './leaders/elector.ts'
import { startReassignment } from './reassignment-commands.ts'

/** The maximum number of moves that one command starts. */
const STARTS_MAX = 1_000

export interface StartQueuedMoves {
  readonly kind: 'startQueuedMoves'
  /** The maximum number of partitions that a broker sends at a time, and also the maximum number that it receives. */
  readonly concurrentMax: number
  /** The brokers that have too little disk space to receive replicas. */
  readonly full: readonly number[]
}

/**
 * Starts the oldest moves whose brokers have a free slot, and replies with their number. A move that cannot make
 * progress stays in the queue without delaying the moves after it.
 */
export function startQueuedMoves(
  image: MetadataImage,
  { concurrentMax, full }: StartQueuedMoves,
  elector: Elector
): CommandResult<number> {
  const sending = new Map<number, number>()
  const receiving = new Map<number, number>()
  const canReceive = (id: number) => isActive(image.brokers.get(id)) && !full.includes(id)
  const hasSlot = (counts: ReadonlyMap<number, number>, id: number) => (counts.get(id) ?? 0) < concurrentMax
  const occupy = (leader: number, targets: readonly number[]) => {
    if (targets.length > 0) sending.set(leader, (sending.get(leader) ?? 0) + 1)
    for (const id of targets) receiving.set(id, (receiving.get(id) ?? 0) + 1)
  }
  // A stalled reassignment occupies no slot. Otherwise one failed broker could block the moves between all others.
  for (const topic of image.topics.values()) {
    for (const partition of reassigningPartitions(topic)) {
      const state = topic.partitions[partition]!
      // This includes the targets of a superseded move, which keep copying until the reassignment completes.
      const copying = state.adding.filter((id) => !state.isr.includes(id) && canReceive(id))
      if (state.leader !== -1) occupy(state.leader, copying)
    }
  }
  const records: MetadataRecord[] = []
  for (const { topicId, partition, replicas } of image.moveQueue.values()) {
    if (records.length === STARTS_MAX) break
    elector.keepAlive()
    const topic = image.topics.get(topicId)!
    const old = topic.partitions[partition]!
    if (old.leader === -1 || !hasSlot(sending, old.leader)) continue
    const targets = replicas.filter((id) => !old.replicas.includes(id))
    if (!targets.every((id) => hasSlot(receiving, id) && canReceive(id))) continue
    const change = startReassignment(elector.factsOf(topicId, partition), old, replicas)
    if (!change.ok) continue
    occupy(old.leader, targets)
    records.push(...elector.decide(topic, partition, { kind: 'alter', change: change.value }).records)
  }
  return accept(records.length, records)
}
