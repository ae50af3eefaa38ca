// Permanently removes a broker from the cluster by reassigning all its replicas and then unregistering it.

import { err } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { plural } from '../../src/lib/base/quantities.ts'
import { OLDEST_FEATURE_LEVEL } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { moveKey, queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import { isReassigning, targetReplicas } from '../../src/lib/metadata/reassignment.ts'
import { unregistrationRecords } from './broker-commands.ts'
import { notRegistered } from './broker-epoch.ts'
import { selectBrokers, type BrokerSelection } from './broker-selection.ts'
import { drainRecords } from './drain.ts'
import { completeReplicas } from './eligibility.ts'
import { accept, type CommandResult } from './command-result.ts'
import { pendingTarget, PLANNED_MOVES_MAX, plannedMoveRecords, type ConditionalMove } from './planned-moves.ts'
import type { Elector } from './leaders/elector.ts'
import { startMove } from './reassignment-commands.ts'

/** The maximum number of leaderless partitions listed in one reply. */
const LEADERLESS_MAX = 20

/**
 * Moves all replicas off a broker and excludes the broker from future replica placement. The caller must repeat the
 * command until no replicas are left. The broker is then unregistered if it is fenced. The brokers of a host
 * are unregistered together.
 */
export interface DecommissionBroker extends BrokerSelection {
  readonly kind: 'decommissionBroker'
  /** Other brokers that start to be decommissioned in the same step. */
  readonly togetherWith?: readonly number[]
  /** Set in a repeated command, which must not undo a resume. */
  readonly onlyIfStarted?: boolean
  /** The planned moves off these brokers. One command applies at most `PLANNED_MOVES_MAX` of them. */
  readonly moves: readonly ConditionalMove[]
}

export interface DecommissionReply {
  /** The number of partitions that still have a replica on the broker. */
  readonly remaining: number
  readonly forgotten: boolean
  /**
   * The number of remaining partitions that have no leader. They cannot move, because there is nothing to copy from.
   */
  readonly leaderless: number
  readonly firstLeaderless: readonly LeaderlessPartition[]
}

export interface LeaderlessPartition {
  readonly topic: string
  readonly partition: number
  /** The in-sync and the eligible replicas. */
  readonly isr: readonly number[]
}

export function decommissionBroker(
  image: MetadataImage,
  { brokerId, host, moves, onlyIfStarted = false, togetherWith = [] }: DecommissionBroker,
  elector: Elector
): CommandResult<DecommissionReply> {
  const selected = selectBrokers(image, { brokerId, host })
  const ids = selected.ok ? selected.value.map(({ id }) => id) : [brokerId]
  const isSelected = (id: number) => ids.includes(id)
  const held = [...image.topics.values()].flatMap((topic) =>
    topic.partitions.flatMap((state, partition) =>
      state.replicas.some(isSelected) ? [{ topic, partition, state }] : []
    )
  )
  if (!selected.ok) {
    const [first] = held
    if (first === undefined || host !== undefined) return selected
    // Balancing is not available at the oldest level.
    const command =
      image.featureLevel === OLDEST_FEATURE_LEVEL
        ? `weir partition move ${first.topic.name}:${first.partition} --to IDS`
        : 'weir cluster balance --execute'
    return err(
      'BROKER_ID_NOT_REGISTERED',
      `broker ${brokerId} has already been unregistered, but is still assigned to ${held.length} ` +
        plural(held.length, 'partition'),
      `replace its replicas with \`${command}\`; nothing else is needed to remove the broker`
    )
  }
  const resumed = selected.value.find(({ draining }) => !draining)
  if (onlyIfStarted && resumed !== undefined && supports(image, 'drainIntents')) {
    return err(
      'POLICY_VIOLATION',
      `broker ${resumed.id} was resumed, so it is no longer being decommissioned`,
      'the planned moves continue; stop them with `weir partition moves --cancel`, or decommission the broker again'
    )
  }
  const unknown = togetherWith.find((id) => !image.brokers.has(id))
  if (unknown !== undefined) return notRegistered(unknown)
  const forgotten = held.length === 0 && selected.value.every(({ fenced }) => fenced)
  // Without the queue of moves, every move starts at once, so the number of running moves is limited here.
  const running = !supports(image, 'moveQueue')
    ? held.filter(({ state }) => isReassigning(state) && !targetReplicas(state).some(isSelected)).length
    : 0
  const planned = new Map(
    moves
      .slice(0, Math.max(PLANNED_MOVES_MAX - running, 0))
      .map((move) => [moveKey(move.topicId, move.partition), move])
  )
  const draining = (forgotten ? togetherWith : [...ids, ...togetherWith])
    .map((id) => image.brokers.get(id)!)
    .flatMap((one) => (one.intent === 'decommission-stopping' ? [] : drainRecords(image, one, 'decommission')))
  const leaderless = held.filter(({ state }) => state.leader === -1)
  // The queue never starts the move of a leaderless partition, but an unclean election needs its new replica.
  const started = leaderless.flatMap(({ topic, partition }) => {
    const key = moveKey(topic.id, partition)
    const target = (planned.get(key) ?? queuedMoveOf(image, topic.id, partition))?.replicas
    planned.delete(key)
    const records = target === undefined ? undefined : startMove(image, elector, topic, partition, target)
    return records?.ok === true ? records.value : []
  })
  return accept(
    {
      remaining: held.length,
      forgotten,
      leaderless: leaderless.length,
      firstLeaderless: leaderless
        .slice(0, LEADERLESS_MAX)
        .map(({ topic, partition, state }) => ({ topic: topic.name, partition, isr: completeReplicas(state) }))
    },
    [
      ...draining,
      ...started.slice(0, PLANNED_MOVES_MAX),
      ...[...planned.values()].flatMap((move) => plannedMoveRecords(image, elector, move)),
      ...(forgotten ? unregistrationRecords(image, selected.value) : [])
    ]
  )
}

/** True if the broker will have replicas even after all running and queued moves have finished. */
export function needsMovesOff(image: MetadataImage, brokerId: number): boolean {
  for (const topic of image.topics.values()) {
    const stays = topic.partitions.some((state, partition) =>
      (pendingTarget(image, topic, partition) ?? state.replicas).includes(brokerId)
    )
    if (stays) return true
  }
  return false
}
