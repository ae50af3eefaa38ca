// Decides whether a node can stop without making a partition or the controller quorum unavailable.

import { WeirError, type Fault } from './error-code.ts'
import { countText } from './quantities.ts'
import type { TopicPartition } from './topic-partition.ts'

const LISTED_MAX = 10

/** One consequence of stopping a node. */
export interface StopReason {
  /** `offline`, `under-min-isr`, `recovering`, `moving`, `no-majority`, `reserved`, `not-member`, `shared-host` or `unknown`. */
  readonly code: string
  /** Never contains a topic name. */
  readonly message: string
  /** True if waiting does not help, because there are too few replicas or voters even when all are healthy. */
  readonly permanent: boolean
  /** Up to 10 of the affected partitions, limited to topics that the caller may describe. */
  readonly partitions: readonly TopicPartition[]
}

export interface StopCheck {
  /** True if there are no `reasons`. */
  readonly safe: boolean
  readonly reasons: readonly StopReason[]
  /** The consequences that do not make the stop unsafe. */
  readonly warnings: readonly StopReason[]
}

/** Checks the node that provides this function. Rejects with WeirError if no controller responds in time. */
export type OwnStopCheck = (allowDowntime: boolean, timeoutMs: number) => Promise<StopCheck>

export interface StopPartition extends TopicPartition {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
  readonly eligible?: readonly number[] | undefined
  /** The topic's min.insync.replicas. */
  readonly minIsr: number
}

const EFFECTS = {
  offline: 'would go offline',
  'under-min-isr': 'would be below min.insync.replicas',
  recovering: 'without a leader would wait for this broker',
  moving: 'would stop moving to this broker until it returns'
}
const WARNINGS = new Set(['moving', 'not-member', 'shared-host'])

interface StopCluster {
  /** Returns false if a broker that stops is drained. */
  readonly canJoinIsr: (id: number) => boolean
  readonly healthy: ReadonlySet<number>
  readonly partitions: Iterable<StopPartition>
  isVisible(topic: string): boolean
}

interface StopEffect {
  readonly code: keyof typeof EFFECTS
  readonly permanent: boolean
}

export function stopReason(code: string, message: string, permanent = false): StopReason {
  return { code, message, permanent, partitions: [] }
}

/** Throws `unknown` unless it is allowed, because a mistyped id must not clear the intended node to stop. */
export function unknownNodeReasons(unknown: Fault, allowUnknown = false): StopReason[] {
  if (!allowUnknown) throw new WeirError(unknown)
  return [stopReason('not-member', unknown.message)]
}

export function stopVerdict(found: readonly StopReason[], allowDowntime: boolean): StopCheck {
  const isWarning = ({ code, permanent }: StopReason) => WARNINGS.has(code) || (permanent && allowDowntime)
  const reasons = found.filter((reason) => !isWarning(reason))
  return { safe: reasons.length === 0, reasons, warnings: found.filter(isWarning) }
}

/** Returns what a partition loses without the brokers `ids`. Only the `healthy` members of its ISR can replace them. */
function stopEffect(
  state: StopPartition,
  ids: readonly number[],
  { canJoinIsr, healthy }: StopCluster
): StopEffect | undefined {
  const { adding, eligible = [], isr, leader, minIsr, removing, replicas } = state
  if (leader === -1) {
    // If no replica is known to be complete, as after a restore, the election compares the logs of all.
    const candidates = isr.length + eligible.length === 0 ? replicas : [...isr, ...eligible]
    const isNeeded = ids.some((id) => healthy.has(id) && candidates.includes(id))
    return isNeeded ? { code: 'recovering', permanent: false } : undefined
  }
  const target = replicas.filter((one) => !removing.includes(one))
  const required = Math.min(minIsr, target.length, replicas.length - adding.length)
  if (!ids.some((id) => isr.includes(id))) {
    // Writes resume when this replica has caught up, so a stop would prolong the outage.
    const isCatchingUp = ids.some((id) => canJoinIsr(id) && healthy.has(id) && replicas.includes(id))
    if (isCatchingUp && isr.length < required) return { code: 'under-min-isr', permanent: false }
    return ids.some((id) => adding.includes(id) && target.includes(id))
      ? { code: 'moving', permanent: false }
      : undefined
  }
  const left = isr.filter((one) => !ids.includes(one) && healthy.has(one)).length
  if (left >= required) return undefined
  // A partition that has too few replicas still waits for all of them, so that it stays readable.
  const staying = target.filter((one) => !ids.includes(one)).length
  const permanent = staying < target.length && staying < minIsr && left >= staying
  return { code: left === 0 ? 'offline' : 'under-min-isr', permanent }
}

/** `ids` is one registered broker, or the brokers of one host. */
export function brokerStopReasons(ids: readonly number[], cluster: StopCluster): StopReason[] {
  const groups = new Map<string, StopEffect & { count: number; partitions: TopicPartition[]; awaited: Set<number> }>()
  for (const state of cluster.partitions) {
    const effect = stopEffect(state, ids, cluster)
    if (effect === undefined) continue
    const { isr, partition, replicas, topic } = state
    const key = `${effect.code} ${effect.permanent}`
    if (!groups.has(key)) groups.set(key, { ...effect, count: 0, partitions: [], awaited: new Set() })
    const group = groups.get(key)!
    group.count++
    if (group.partitions.length < LISTED_MAX && cluster.isVisible(topic)) group.partitions.push({ topic, partition })
    for (const one of replicas)
      if (!ids.includes(one) && !(isr.includes(one) && cluster.healthy.has(one))) group.awaited.add(one)
  }
  const shortage = ids.length === 1 ? 'the replication factor is too low' : 'too few replicas are on other hosts'
  return [...groups.values()].map(({ awaited, code, count, partitions, permanent }) => {
    const cause = permanent ? `, because ${shortage}` : awaitedText('broker', [...awaited])
    const message = `${countText(count, 'partition')} ${EFFECTS[code]}${cause}`
    return { code, message, permanent, partitions }
  })
}

interface StopVoter {
  readonly id: number
  readonly role: string
  readonly matchIndex: number
  readonly nonVoting?: boolean | null | undefined
}

/** A voter counts only if it responds, may vote, and has the log up to `commitIndex`. */
export function controllerStopReasons(
  ids: readonly number[],
  voters: readonly StopVoter[],
  commitIndex: number
): StopReason[] {
  const others = voters.filter(({ id }) => !ids.includes(id))
  if (others.length === voters.length)
    return ids.map((id) => stopReason('not-member', `controller ${id} is not a voter`))
  const awaited = others
    .filter(({ matchIndex, nonVoting, role }) => role === 'unknown' || nonVoting === true || matchIndex < commitIndex)
    .map((voter) => voter.id)
  const left = others.length - awaited.length
  const majority = Math.floor(voters.length / 2) + 1
  if (left >= majority) return []
  const message = `the quorum needs ${majority} of ${voters.length} voters, and would have ${left}`
  return [stopReason('no-majority', message + awaitedText('controller', awaited), awaited.length === 0)]
}

function awaitedText(kind: string, ids: readonly number[]): string {
  if (ids.length === 0) return ''
  const list = ids.toSorted((a, b) => a - b).join(', ')
  return `, while ${ids.length === 1 ? `${kind} ${list} is` : `${kind}s ${list} are`} unavailable or out of sync`
}
