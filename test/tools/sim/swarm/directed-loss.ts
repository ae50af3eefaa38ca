// Destroys the only copy of a queue's jobs, state or dead letters, which random faults rarely do.

import { coordinatorPartition } from '../../../../broker/coordinator/coordinator-location.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { DEAD_JOBS_NAMES, OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { BrokerDiskFaults } from '../broker-disk-faults.ts'
import { loseWrites } from '../disk-corruption.ts'
import type { Operator } from './operator.ts'
import { DEAD_LETTER_TOPIC, GROUP } from './queue/swarm-queue.ts'
import type { Swarm } from './swarm.ts'

const WITHIN_MS = 15_000
/** How long the clients continue before and after the loss. */
const WORK_MS = 2_000

/** Does nothing unless a loss is forced. An odd seed loses the tail of the log, and an even one all its batches. */
export async function injectDirectedLoss(operator: Operator, disks: BrokerDiskFaults): Promise<void> {
  const { admin, swarm } = operator
  const { cluster, plan, world } = swarm
  const target = findTarget(swarm)
  if (target === undefined) return
  const { index, topic } = target
  const state = () => topicByName(cluster.image!, topic)!.partitions[index]!
  const node = disks.faultyNodes[0] ?? swarm.broker(state().replicas[0]!)!
  await operator.retryUntilSuccess(() => admin.movePartitions([{ topic, partition: index, replicas: [node.id] }]))
  await swarm.expectNo('one replica is left', WITHIN_MS, () => (state().replicas.length > 1 ? topic : undefined))
  await world.sleep(WORK_MS)
  node.stop()
  await world.until(() => !node.isUp, WITHIN_MS)
  if (node.isUp) node.kill()
  const path = `${node.dir}/${topic}-${index}`
  if (plan.seed % 2 === 0 || loseWrites(node, target, plan.script.randomFor('directed loss')) === undefined) {
    const directory = node.disk.peekDirectory(path)!
    for (const name of directory.names) if (name.endsWith('.log')) directory.setDurably(name, undefined)
  }
  node.disk.mayBeCorrupt = true
  disks.record(node, { path, detail: `directed loss in ${path}` })
  node.start()
  await world.until(() => node.isServing, WITHIN_MS)
  await world.sleep(WORK_MS)
}

function findTarget({ cluster, plan: { forced }, topics }: Swarm) {
  if (forced['lost queue state'] === true)
    return { topic: OFFSETS_TOPIC, index: coordinatorPartition(cluster.image!, OFFSETS_TOPIC, GROUP)!.partition }
  if (forced['lost jobs'] !== true && forced['lost letters'] !== true) return undefined
  const names = forced['lost jobs'] === true ? topics : [DEAD_LETTER_TOPIC, ...DEAD_JOBS_NAMES]
  return cluster.brokers
    .flatMap(({ broker }) => broker?.replicas.partitions() ?? [])
    .filter(({ topic }) => names.includes(topic))
    .sort((a, b) => b.log.highWatermark - a.log.highWatermark)[0]
}
