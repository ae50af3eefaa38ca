// Converts the problems and warnings of a health report to findings, and tells why a broker is not active. This module
// performs no I/O.

import type {
  Finding,
  HealthFinding,
  HealthNoticeCode,
  HealthProblemCode,
  HealthReport,
  HealthWarningCode,
  Severity
} from '../types.ts'
import { declaredHostOf } from './declared-host.ts'
import { sentence } from './wording.ts'

const FIND_PARTITIONS = 'Run `weir partition list --unhealthy`, and then `weir explain TOPIC:PARTITION` for the cause.'

/** The problems that are not listed already include the remedy in their message. */
const NEXT_STEPS: Partial<Readonly<Record<HealthProblemCode, string>>> = {
  'no-quorum':
    'Start the controllers that are down. Until a majority runs, no leader can be elected and no ISR can change.',
  'controller-down': 'Start the controller, or check its log and the network.',
  'broker-unreachable': 'If the broker is running, run `weir doctor` to check its advertised address.',
  'brokers-disconnected': 'Check the network and the firewall between the gRPC ports of the two brokers.',
  'disk-hung': 'Check the device and the kernel log. The broker rejoins by itself when its disk responds.',
  'disk-full': 'Free up space on its volume, shorten the retention of large topics, or move partitions elsewhere.',
  'records-corrupt':
    'Check the disk of the broker. If no replica has a good copy, see "Corrupt segments" in the manual.',
  leaderless: FIND_PARTITIONS,
  'under-min-isr': FIND_PARTITIONS,
  'under-replicated': FIND_PARTITIONS,
  'internal-topic-unavailable': FIND_PARTITIONS
}
const DEGRADED: ReadonlySet<HealthProblemCode> = new Set(['controller-down', 'controller-behind', 'under-replicated'])

export function problemFinding({ code, message }: HealthFinding<HealthProblemCode>): Finding {
  const nextStep = NEXT_STEPS[code]
  const severity = DEGRADED.has(code) ? 'warning' : 'error'
  return { code, severity, message: sentence(message), ...(nextStep === undefined ? {} : { nextStep }) }
}

/** A health warning has the form `problem: remedy`. */
export function warningFinding({ code, message }: HealthFinding<HealthWarningCode | HealthNoticeCode>): Finding {
  const at = message.lastIndexOf(': ')
  const severity: Severity = code === 'unbalanced' ? 'info' : code === 'volume-missing' ? 'error' : 'warning'
  if (code === 'bucket-failing' || code === 'bucket-warning')
    return { code, severity, message: sentence(message), nextStep: 'See "If the bucket fails" in the manual.' }
  if (at < 0 || code === 'moves-stalled') return { code, severity, message: sentence(message) }
  return { code, severity, message: sentence(message.slice(0, at)), nextStep: sentence(message.slice(at + 2)) }
}

/** Returns false only if the quorum is known to be lost. */
export function hasQuorum(health: HealthReport | undefined): boolean {
  return health === undefined || health.observation.metadata !== undefined
}

export function quorumFindings(health: HealthReport | undefined): Finding[] {
  return (health?.problems ?? []).filter(({ code }) => code === 'no-quorum').map(problemFinding)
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
  const finding = (code: Finding['code'], severity: Severity, message: string, nextStep: string): Finding[] => [
    { code, severity, broker: id, message, nextStep }
  ]
  if (state === 'active') return []
  if (state === 'draining') {
    const message = `${name} is drained, being decommissioned or shutting down, so it leads only as a last resort.`
    return finding(
      'broker-draining',
      'warning',
      message,
      `When the maintenance is over, run \`weir node resume ${id}\`.`
    )
  }
  if (state === 'starting') {
    const message = `${name} is starting: it is still opening its logs or loading the metadata.`
    return finding('broker-starting', 'warning', message, 'Wait, and follow the progress in the log of the broker.')
  }
  if (error === undefined && !hasQuorum(health)) {
    const message = `${name} is running, but it stays fenced while there is no active controller.`
    return finding('broker-fenced', 'error', message, 'Restore the controller quorum.')
  }
  if (error === undefined) {
    return finding(
      'broker-fenced',
      'error',
      `${name} is running, but it is fenced because its heartbeats do not reach the active controller in time.`,
      `Check the network between broker ${id} and the controllers, and the \`controllers\` setting of the broker.`
    )
  }
  return finding(
    'broker-down',
    'error',
    `${name} is down. The controller has fenced it, and it does not respond to this client: ${error}.`,
    `Start broker ${id}. If it is gone for good, start a replacement with the same node.id and an empty data.dir. ` +
      `If the other brokers can take over all its replicas, you can run \`weir node decommission ${id}\` instead.`
  )
}
