// Measures the controller's `Balancer` on large clusters that exist only as metadata and load reports: how long a plan
// takes, and for how long it delays other work on the event loop, such as a heartbeat.

import { Balancer } from '../../../controller/balancing/balancer.ts'
import type { BrokerLoad, ClusterState, ReplicaLoad } from '../../../controller/planner/cluster-model.ts'
import { NO_LIMITS } from '../../../controller/state/replica-capacity.ts'
import { fault } from '../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { CONTROLLER_KEYS } from '../../../src/lib/config/controller-keys.ts'
import type { TopicImage } from '../../../src/lib/metadata/image.ts'
import { systemClock, systemTimers } from '../../../src/lib/os/system.ts'
import { MIB, randomReplicas } from '../../unit/controller/planner/clusters.ts'
import { StateCluster } from '../../unit/controller/state/cluster.ts'
import { noMetrics } from '../../support/fake-ports.ts'
import type { Measurement } from './measurement.ts'
import { otherLoad } from './process-usage.ts'

interface Shape {
  readonly topics: number
  /** The number of brokers in each rack. The existing replicas ignore the racks, so the plan must repair most. */
  readonly racks?: readonly number[]
}

const SHAPES: readonly Shape[] = [
  { topics: 1_000 },
  { topics: 1 },
  { topics: 100_000 },
  { topics: 1_000, racks: [5, 10, 25, 60] },
  { topics: 25_000, racks: [20, 80] }
]

export async function measurePlans(): Promise<Measurement[]> {
  const lines: Measurement[] = []
  for (const shape of SHAPES) lines.push(...(await measurePlan(shape)))
  return lines
}

async function measurePlan(shape: Shape): Promise<Measurement[]> {
  const balancer = balancerOf(largeCluster(shape))
  const others = otherLoad([process.pid])
  let longestMs = 0
  let lastMs = performance.now()
  const tick = () => {
    const nowMs = performance.now()
    longestMs = Math.max(longestMs, nowMs - lastMs)
    lastMs = nowMs
  }
  const timer = setInterval(tick, 1)
  const { moves } = await balancer.plan({ kind: 'balance' }, () => false).finally(() => clearInterval(timer))
  tick()
  const racks = shape.racks === undefined ? 'no racks' : `racks of ${shape.racks.join(', ')}`
  return [
    {
      figure: 'plan for 100,000 partitions on 100 brokers',
      value: balancer.planningMs / 1000,
      unit: 's',
      aim: { most: 2 },
      otherLoad: others(),
      note: `${shape.topics} topic${shape.topics === 1 ? '' : 's'}, ${racks}, ${moves.length} moves`
    },
    {
      figure: '  longest event loop delay',
      value: longestMs,
      unit: 'ms',
      aim: { most: CONTROLLER_KEYS['raft.heartbeat.interval.ms'].default },
      note: 'the target is the Raft heartbeat interval'
    }
  ]
}

function balancerOf({ image, limits, loads }: ClusterState): Balancer {
  const controller = {
    image,
    isActive: true,
    notController: () => fault('NOT_CONTROLLER', 'the controller is not active'),
    read: () => Promise.resolve(image),
    submit: () => Promise.reject(new Error('the benchmark does not execute its plans'))
  }
  return new Balancer(
    {
      clock: systemClock(),
      timers: systemTimers(),
      metrics: noMetrics,
      controller: () => controller,
      concurrentMovesMax: () => 8
    },
    { collect: () => Promise.resolve(loads) },
    () => limits
  )
}

/** Returns 100,000 partitions of very different sizes, placed at random on 90 of 100 brokers. */
function largeCluster({ topics: topicCount, racks = [] }: Shape): ClusterState {
  const random = seededRandom(1)
  const ids = Array.from({ length: 100 }, (_, index) => index + 1)
  const reports = new Map(ids.map((id) => [id, [] as ReplicaLoad[]]))
  const topics = Array.from({ length: topicCount }, (_, index): TopicImage => {
    const topicId = index.toString(16).padStart(32, '0')
    const scale = 10 ** random.below(4)
    const partitions = Array.from({ length: 100_000 / topicCount }, (_unset, partition) => {
      const replicas = randomReplicas(random, 90, 3)
      const sizeBytes = scale * MIB * (1 + random.below(20))
      for (const id of replicas) {
        const rate = id === replicas[0] ? Math.round(sizeBytes / 100_000) : 0
        reports
          .get(id)!
          .push({ topicId, partition, sizeBytes, producedBytesPerSecond: rate, fetchedBytesPerSecond: rate })
      }
      return {
        replicas,
        isr: replicas,
        leader: replicas[0]!,
        leaderEpoch: 0,
        partitionEpoch: 0,
        adding: [],
        removing: [],
        leaderRecovering: false
      }
    })
    return { id: topicId, name: `topic-${index}`, partitions }
  })
  const loadOf = (replicas: ReplicaLoad[]): BrokerLoad => ({
    spareBytes: 2 ** 46,
    sendBytesPerSecond: 100 * MIB,
    receiveBytesPerSecond: 100 * MIB,
    replicas
  })
  const rackNames = racks.flatMap((brokers, rack) => Array.from({ length: brokers }, () => `rack-${rack}`))
  const cluster = new StateCluster()
  for (const id of ids) {
    cluster.register(id, { rack: rackNames[id - 1] ?? '' })
    cluster.unfence(id)
  }
  return {
    image: { ...cluster.image, topics: new Map(topics.map((topic) => [topic.id, topic])) },
    limits: NO_LIMITS,
    loads: new Map([...reports].map(([id, replicas]) => [id, loadOf(replicas)]))
  }
}
