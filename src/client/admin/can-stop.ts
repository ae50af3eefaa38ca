// Asks whether a node can stop safely.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import {
  brokerStopReasons,
  controllerStopReasons,
  stopReason,
  stopVerdict,
  unknownNodeReasons,
  type StopCheck,
  type StopPartition,
  type StopReason
} from '../../lib/base/stop-check.ts'
import { partitionName } from '../../lib/base/topic-partition.ts'
import { unknownBroker, unknownController } from '../../lib/base/unknown-node.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { Admin, CanStopOptions } from '../types.ts'
import { call } from './admin-caller.ts'

const UNREADABLE_TOPIC = new Set(['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'])

export async function canStop(
  cluster: ClusterClient,
  admin: Admin,
  id: number,
  { allowDowntime = false, allowUnknown = false, controller = false, reserve = false }: CanStopOptions = {}
): Promise<StopCheck> {
  try {
    return await call(cluster, methods.admin[reserve ? 'reserveStop' : 'checkStop'], {
      id,
      controller,
      allowDowntime,
      allowUnknown
    })
  } catch (error) {
    if (!(error instanceof WeirError) || error.code !== ErrorCode.UNSUPPORTED_VERSION) throw error
  }
  // Release 0.3 lacks these methods, but a rolling upgrade needs the check, so the same rules are applied here.
  const verdict = stopVerdict(
    await (controller ? observeController : observeBroker)(admin, id, allowUnknown),
    allowDowntime
  )
  const unreserved = stopReason('unknown', 'reservations are ignored, because a node runs release 0.3 or earlier')
  return { ...verdict, warnings: [...verdict.warnings, unreserved] }
}

async function observeController(admin: Admin, id: number, allowUnknown: boolean): Promise<StopReason[]> {
  const { commitIndex } = await admin.describeQuorum()
  // Unlike DescribeQuorum, this request makes the leader contact the voters.
  const { controllers } = await admin.describeCluster()
  if (!controllers.some((one) => one.id === id)) return unknownNodeReasons(unknownController(id), allowUnknown)
  return controllerStopReasons([id], (await admin.describeQuorum()).voters, commitIndex)
}

async function observeBroker(admin: Admin, brokerId: number, allowUnknown: boolean): Promise<StopReason[]> {
  const minIsrs = new Map<string, number>()
  for (const { name } of await admin.listTopics()) {
    try {
      const settings = await admin.describeConfigs({ scope: 'topic', name })
      minIsrs.set(name, Number(settings.find(({ key }) => key === 'min.insync.replicas')!.value))
    } catch (error) {
      if (!(error instanceof WeirError) || !UNREADABLE_TOPIC.has(error.name)) throw error
    }
  }
  const moves = new Map(
    (await admin.listMoves()).filter(({ queued }) => queued !== true).map((move) => [partitionName(move), move])
  )
  const { brokers, health } = await admin.describeCluster()
  if (!brokers.some(({ id }) => id === brokerId)) return unknownNodeReasons(unknownBroker(brokerId), allowUnknown)
  const partitions = (await admin.listPartitions()).flatMap((state): StopPartition[] => {
    const { adding = [], removing = [] } = moves.get(partitionName(state)) ?? {}
    const minIsr = minIsrs.get(state.topic)
    return minIsr === undefined ? [] : [{ ...state, adding, removing, minIsr }]
  })
  if (partitions.length < health.partitions) {
    return [stopReason('unknown', 'until every node is upgraded, the check needs to read the settings of all topics')]
  }
  const healthy = brokers.filter(({ full, state }) => !full && (state === 'active' || state === 'draining'))
  return brokerStopReasons([brokerId], {
    canJoinIsr: () => brokers.some(({ id, state }) => id === brokerId && state === 'active'),
    healthy: new Set(healthy.map(({ id }) => id)),
    partitions,
    isVisible: () => true
  })
}
