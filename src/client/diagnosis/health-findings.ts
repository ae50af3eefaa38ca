// Converts health conditions to findings, and tells why a broker is not active. This module performs no I/O.

import { conditionsOf } from '../admin/health-assessment.ts'
import { classify } from '../findings/catalog.ts'
import type { HealthEntry } from '../findings/entry.ts'
import { HEALTH_FINDINGS } from '../findings/health-catalog.ts'
import { messageOf, type Condition } from '../findings/health-condition.ts'
import type { Finding, HealthReport } from '../types.ts'
import { declaredHostOf } from './declared-host.ts'
import { sentence } from './wording.ts'

/** The remedy of a warning or a notice becomes the next step. A problem keeps it in its message. */
export function conditionFinding(condition: Condition): Finding {
  const { code, remedy, text } = condition
  const { category, nextStep }: HealthEntry = HEALTH_FINDINGS[code]
  if (nextStep !== undefined) return { ...classify(code), message: sentence(messageOf(condition)), nextStep }
  if (category === 'problem' || remedy === undefined)
    return { ...classify(code), message: sentence(messageOf(condition)) }
  return { ...classify(code), message: sentence(text), nextStep: sentence(remedy) }
}

export function healthFindings(health: HealthReport | undefined): Finding[] {
  return health === undefined ? [] : conditionsOf(health.observation).map(conditionFinding)
}

/** Returns false only if the quorum is known to be lost. */
export function hasQuorum(health: HealthReport | undefined): boolean {
  return health === undefined || health.observation.metadata !== undefined
}

export function quorumFindings(health: HealthReport | undefined): Finding[] {
  return healthFindings(health).filter(({ code }) => code === 'no-quorum')
}

export interface BrokerState {
  readonly id: number
  readonly address: string
  /** See `BrokerDescription.state`. */
  readonly state: string
  /** The reason why the broker did not respond to this client, or undefined if it did. */
  readonly error: string | undefined
}

/** Returns the reason why the controller does not count the broker as active, if it does not. */
export function inactiveBrokerFindings(
  { address, error, id, state }: BrokerState,
  health: HealthReport | undefined
): Finding[] {
  const host = declaredHostOf(health, id)
  const name = `Broker ${id} (${address})${host === undefined ? '' : ` on host ${host}`}`
  const finding = (code: Finding['code'], message: string, nextStep: string): Finding[] => [
    { ...classify(code), broker: id, message, nextStep }
  ]
  if (state === 'active') return []
  if (state === 'draining') {
    const message = `${name} is drained, being decommissioned or shutting down, so it leads only as a last resort.`
    return finding('broker-draining', message, `When the maintenance is over, run \`weir node resume ${id}\`.`)
  }
  if (state === 'starting') {
    const message = `${name} is starting: it is still opening its logs or loading the metadata.`
    return finding('broker-starting', message, 'Wait, and follow the progress in the log of the broker.')
  }
  if (error === undefined && !hasQuorum(health)) {
    const message = `${name} is running, but it stays fenced while there is no active controller.`
    return finding('broker-fenced', message, 'Restore the controller quorum.')
  }
  if (error === undefined) {
    return finding(
      'broker-fenced',
      `${name} is running, but it is fenced because its heartbeats do not reach the active controller in time.`,
      `Check the network between broker ${id} and the controllers, and the \`controllers\` setting of the broker.`
    )
  }
  return finding(
    'broker-down',
    `${name} is down. The controller has fenced it, and it does not respond to this client: ${error}.`,
    `Start broker ${id}. If it is gone for good, start a replacement with the same node.id and an empty data.dir. ` +
      `If the other brokers can take over all its replicas, you can run \`weir node decommission ${id}\` instead.`
  )
}
