// Collects the input of `assessBroker`. Whether the broker is fenced and whether it responds can be observed without a
// quorum and without any permission.

import { WeirError } from '../../lib/base/error-code.ts'
import type { BrokerAddress } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { NO_TOPIC, type ClusterClient } from '../cluster/cluster-client.ts'
import { failureReason } from '../errors.ts'
import type { Admin, HealthReport, LogDirDescription, PartitionListing, SkippedCheck } from '../types.ts'
import { lastBrokerChange, type PastChange } from './history-lookup.ts'
import { OptionalChecks } from './optional-checks.ts'

const BROKER_TIMEOUT_MS = 3_000

export interface BrokerObservation {
  readonly id: number
  readonly nowMs: number
  /** All registered brokers. */
  readonly brokers: readonly BrokerAddress[]
  /** The reason why the broker did not respond, or undefined if it did. */
  readonly error: string | undefined
  readonly health: HealthReport | undefined
  readonly logDir: LogDirDescription | undefined
  /** The value of log.min.free.bytes. It is looked up only if the disk is full. */
  readonly minFreeBytes: number | undefined
  /** The leaderless and under-replicated partitions of the cluster. */
  readonly unhealthy: readonly PartitionListing[]
  readonly lastChange: PastChange | undefined
  readonly skipped: readonly SkippedCheck[]
}

export async function observeBroker(client: ClusterClient, admin: Admin, id: number): Promise<BrokerObservation> {
  await client.start(client.nowMs + client.timeoutMs)
  const checks = new OptionalChecks(client)
  const { brokers } = client
  const address = brokers.find((broker) => broker.id === id)?.address
  const [health, reply] = await Promise.all([
    checks.health(),
    address === undefined
      ? undefined
      : checks.settle(
          client.callAt(client.brokerAt(address), methods.data.getMetadata, { topics: [NO_TOPIC] }, BROKER_TIMEOUT_MS)
        )
  ])
  // Any response of the broker itself, even an error, shows that it is running.
  const error = reply instanceof WeirError && reply.cause !== undefined ? failureReason(reply) : undefined
  const isFull = health?.observation.metadata?.cluster.brokers.find((broker) => broker.id === id)?.full === true
  const [logDir, settings, unhealthy = [], lastChange] = await Promise.all([
    address === undefined || error !== undefined
      ? undefined
      : checks.run('disk usage', () =>
          client.callAt(client.brokerAt(address), methods.data.describeLogDir, {}, BROKER_TIMEOUT_MS)
        ),
    isFull
      ? checks.askController('its settings', () => admin.describeConfigs({ scope: 'broker', name: String(id) }))
      : [],
    checks.askController('its partitions', () => admin.listPartitions([], true)),
    lastBrokerChange(checks, admin, id)
  ])
  const minFree = settings?.find(({ key }) => key === 'log.min.free.bytes')?.value
  return {
    id,
    nowMs: client.ports.clock.wallMs(),
    brokers,
    error,
    health,
    logDir,
    minFreeBytes: minFree === undefined ? undefined : Number(minFree),
    unhealthy,
    lastChange,
    skipped: checks.skipped
  }
}
