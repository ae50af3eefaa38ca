// Loses all controllers of a swarm simulation, and restores the quorum from a backup by the steps in the manual. The
// backup has the current replica assignment, but outdated leaders and ISRs, so no acknowledged record may be lost.

import { decodeBackup, planRestore, restoreQuorum, type Backup } from '../../../../controller/quorum/quorum-restore.ts'
import { votersHash } from '../../../../controller/quorum/raft-handshake.ts'
import type { BrokerSurvey } from '../../../../controller/state/restored-metadata.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { SimCluster } from '../cluster.ts'
import type { SimNode } from '../sim-node.ts'
import { KafkaConnections } from './kafka-connections.ts'
import { produceBatch } from './kafka-writers.ts'
import { assignmentOf, findDueMove } from './move-operations.ts'
import type { Operator } from './operator.ts'
import { pick } from './swarm-plan.ts'

const CLUSTER = { scope: 'broker', name: '' } as const
const WRITER = 'latewriter'
const SETTLED_WITHIN_MS = 15_000
const FORWARDED_WITHIN_MS = 1_000

/** The faults must be healed, and the other operations finished. Resolves with the only voter of the new quorum. */
export async function loseAndRestoreQuorum(operator: Operator, random: Random): Promise<SimNode> {
  const { admin, swarm } = operator
  const { cluster } = swarm
  // A pause can outlast the other faults. The node then forwards requests that have timed out, such as moves.
  const quietAtMs = Math.max(...cluster.nodes.map(({ pausedUntilMs }) => pausedUntilMs)) + FORWARDED_WITHIN_MS
  if (quietAtMs > swarm.world.nowMs) await swarm.world.sleep(quietAtMs - swarm.world.nowMs)
  await operator.retryUntilSuccess(() => admin.alterConfigs(CLUSTER, { unset: ['balance.mode'] }))
  const backup = await backUpSettledCluster(operator)
  pick(random, cluster.brokers).kill()
  await swarm.world.sleep(1_000)
  const connections = new KafkaConnections(swarm, WRITER, 1_000)
  for (const log of swarm.recorder.liveLogs) {
    await produceBatch(swarm, connections, { writer: WRITER, log, random }).catch(swarm.note)
  }
  const before = assignmentOf(backup.image)
  const after = assignmentOf(cluster.image!)
  if (before !== after) swarm.fail(`B3: partitions move without a cause: ${before}, then ${after}`)
  const voter = await replaceQuorum(cluster, backup)
  await swarm.expectNo('every node is serving after the restore', SETTLED_WITHIN_MS, () =>
    cluster.isFullyUp ? undefined : ''
  )
  await operator.retryUntilSuccess(() => admin.alterConfigs(CLUSTER, { unset: ['log.cleanup.paused'] }))
  swarm.used('restore')
  return voter
}

/** Stops all nodes, and starts the brokers with one controller that is restored from `backup`. */
export async function replaceQuorum(cluster: SimCluster, backup: Backup, survey?: BrokerSurvey): Promise<SimNode> {
  for (const node of cluster.brokers) node.losePower()
  for (const node of cluster.controllers) cluster.retire(node)
  const voter = cluster.addController({ join: true })
  await restore(voter, backup, survey)
  voter.start()
  for (const node of cluster.brokers) {
    node.reconfigure({ controllers: [{ id: voter.id, address: voter.address }] })
    node.start()
  }
  return voter
}

/** Checks the backup itself, because an automatic plan may be committed just after balance.mode has been unset. */
async function backUpSettledCluster({ admin, swarm }: Operator): Promise<Backup> {
  const { cluster } = swarm
  let backup!: Backup
  await swarm.expectNo('every move has finished', SETTLED_WITHIN_MS, async () => {
    backup = decodeBackup((await admin.backupQuorum()).data, 'the backup')
    return findDueMove(cluster, backup.image)
  })
  return backup
}

function restore(node: SimNode, backup: Backup, survey: BrokerSurvey | undefined): Promise<void> {
  const { address, config, dir, id: nodeId } = node
  const identity = {
    nodeId,
    clusterId: config['cluster.id'],
    votersHash: votersHash(config.controllers.map(({ id }) => id))
  }
  return node.runCommand((ports) =>
    restoreQuorum(
      { ...ports, ...identity, address, dir, join: true },
      planRestore(backup, survey, ports.clock.wallMs()),
      () => Promise.resolve(true)
    )
  )
}
