// The commands that drain and resume brokers, and the operator's intent, which keeps a broker drained across restarts.

import { err, type Err } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { brokerStopReasons } from '../../src/lib/base/stop-check.ts'
import { canJoinIsr, type BrokerImage, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { BrokerChangeRecord, BrokerIntent } from '../../src/lib/metadata/records.ts'
import { selectBrokers, type BrokerSelection } from './broker-selection.ts'
import { accept, type CommandResult } from './command-result.ts'
import type { Elector } from './leaders/elector.ts'
import { unfencedIn } from './election.ts'
import { electWhereLeaderless, transferLeaderships, type DrainReply } from './leadership.ts'
import { partitionsOn } from './stop-partitions.ts'

/** Moves leadership away from a broker. The command can be repeated to move partitions that could not move before. */
export interface DrainBroker extends BrokerSelection {
  readonly kind: 'drainBroker'
  readonly onlyIfSafe?: boolean | undefined
  /** If true, a restart does not resume the broker. See `BrokerIntent`. */
  readonly persistent?: boolean | undefined
}

export function drainBroker(image: MetadataImage, command: DrainBroker, elector: Elector): CommandResult<DrainReply> {
  const brokers = selectBrokers(image, command)
  if (!brokers.ok) return brokers
  const ids = brokers.value.map(({ id }) => id)
  const refusal = command.onlyIfSafe === true ? checkDrain(image, ids, command) : undefined
  if (refusal !== undefined) return refusal
  const { reply, records } = transferLeaderships(elector, ids)
  const draining = brokers.value.flatMap((broker) => {
    const untilRestart = broker.intent === 'decommission' ? 'decommission-stopping' : broker.intent
    return drainRecords(image, broker, command.persistent === true ? 'drain' : untilRestart)
  })
  return accept(reply, [...draining, ...records])
}

/** The error names no topics, because the caller may not be allowed to describe them. */
function checkDrain(
  image: MetadataImage,
  ids: readonly number[],
  { brokerId, host }: BrokerSelection
): Err | undefined {
  const reasons = brokerStopReasons(ids, {
    canJoinIsr: (id) => canJoinIsr(image.brokers.get(id)!),
    healthy: new Set([...image.brokers.keys()].filter(unfencedIn(image))),
    // A drained broker keeps leading until it has a successor, which is enough if min.insync.replicas is 1.
    partitions: [...partitionsOn(image, ids)].filter(
      ({ adding, minIsr, replicas }) =>
        replicas.every((id) => ids.includes(id)) || Math.min(minIsr, replicas.length - adding.length) > 1
    ),
    isVisible: () => false
  }).filter(({ code }) => code === 'offline' || code === 'under-min-isr')
  if (reasons.length === 0) return undefined
  const [name, argument] = host === undefined ? [`broker ${brokerId}`, brokerId] : [`host ${host}`, `--host ${host}`]
  return err(
    'POLICY_VIOLATION',
    `${name} cannot be drained safely: without it, ${reasons.map(({ message }) => message).join('; ')}`,
    `\`weir node can-stop ${argument}\` lists the partitions; to drain it anyway, run \`weir node drain ${argument} --force\``
  )
}

/** Returns the record that makes a broker drain with the given intent, unless it already does. */
export function drainRecords(
  image: MetadataImage,
  broker: BrokerImage,
  intent: BrokerIntent | undefined
): BrokerChangeRecord[] {
  const change = {
    ...(!broker.draining && { draining: true }),
    ...(supports(image, 'drainIntents') && intent !== undefined && intent !== broker.intent && { intent })
  }
  return Object.keys(change).length === 0
    ? []
    : [{ kind: 'brokerChange', brokerId: broker.id, brokerEpoch: broker.epoch, ...change }]
}

/** Returns the field that carries a broker's intent over to its next registration. */
export function keptIntent(image: MetadataImage, before: BrokerImage | undefined): Pick<BrokerImage, 'intent'> {
  if (before?.intent === undefined) return {}
  if (before.intent !== 'drain' && before.intent !== 'standby') return { intent: 'decommission' }
  return { intent: !supports(image, 'standbyBrokers') ? 'drain' : 'standby' }
}

export interface ResumeBroker extends BrokerSelection {
  readonly kind: 'resumeBroker'
}

export function resumeBroker(image: MetadataImage, command: ResumeBroker, elector: Elector): CommandResult<undefined> {
  const brokers = selectBrokers(image, command)
  if (!brokers.ok) return brokers
  const drained = brokers.value.filter(({ draining, intent }) => draining || intent === 'standby')
  const unfenced = drained.filter(({ fenced }) => !fenced).map(({ id }) => id)
  return accept(undefined, [
    ...(unfenced.length === 0 ? [] : electWhereLeaderless(elector, unfenced)),
    ...drained.map(
      ({ id, epoch }) => ({ kind: 'brokerChange', brokerId: id, brokerEpoch: epoch, draining: false }) as const
    )
  ])
}
