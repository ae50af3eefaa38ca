// Defines the benchmarks that kill a node and measure the outage.

import { partitionOfId } from '../../../../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { commitFirst, ManyGroups, OFFSETS_PARTITIONS, measureFailoverMs } from '../../many-groups.ts'
import type { Benchmark } from './benchmark.ts'
import type { KafkaClients } from './clients.ts'
import type { NodeRole } from './compared-cluster.ts'
import { producePaced } from './latency-benchmarks.ts'
import { reduced } from './options.ts'
import { withTopic } from './topics.ts'

/** The kill comes after half of this time. The run lasts until the last record is acknowledged. */
const SEND_SECONDS = 4
const GROUPS = 10_000

export function failoverBenchmarks(clients: KafkaClients): Record<string, Benchmark> {
  return {
    'kill-coordinator': killCoordinator(),
    'kill-leader': kill(clients, 'leader'),
    'kill-follower': kill(clients, 'follower'),
    'kill-leader-and-controller': kill(clients, 'leader and controller')
  }
}

function kill(clients: KafkaClients, role: NodeRole): Benchmark {
  return {
    title: `SIGKILL of the ${role} at 1,000 records/s: longest gap between acknowledgements`,
    metrics: [
      { key: 'gapMs', unit: 'ms', ratio: { most: 0.15 } },
      { key: 'missing', unit: 'records lost', ratio: { most: 0 } },
      { key: 'duplicates', unit: 'records duplicated', ratio: { most: 0 } }
    ],
    run: (side) =>
      withTopic(side, { partitions: 1, isLedByController: role === 'leader and controller' }, async (topic) => {
        const pids = await side.killTargets(topic, role)
        try {
          return await producePaced(
            { clients, side, topic },
            { perSecond: 1000, seconds: SEND_SECONDS, options: [`kill=${pids.join()}`] }
          )
        } finally {
          await side.restartDeadNodes()
        }
      })
  }
}

function killCoordinator(): Benchmark {
  return {
    title: `SIGKILL of a group coordinator, ${GROUPS.toLocaleString('en-US')} groups in the cluster: time until all its groups are served again`,
    metrics: [{ key: 'ms', unit: 'ms', ratio: { most: 0.15 } }],
    run: (side) =>
      withTopic(side, { partitions: 1 }, async (topic) => {
        const brokers = side.bootstrap.split(',')
        const groups = new ManyGroups(brokers[0]!, reduced(GROUPS))
        try {
          await groups.create((coordinator, groupId) =>
            commitFirst(coordinator, { groupId, topic, partitions: 1, memberId: '', epoch: -1 })
          )
          const pids = await side.killTargets(OFFSETS_TOPIC, 'leader')
          const ofFirst = groups.groupIds.find((groupId) => partitionOfId(groupId, OFFSETS_PARTITIONS) === 0)!
          const [killed, groupIds] = [...(await groups.coordinators())].find(([, ids]) => ids.includes(ofFirst))!
          const others = brokers.filter((address) => address !== killed)
          const ms = await measureFailoverMs({ groupIds, topic, others }, () => {
            for (const pid of pids) process.kill(pid, 'SIGKILL')
          })
          return { values: { ms } }
        } finally {
          groups.close()
          await side.restartDeadNodes()
        }
      })
  }
}
