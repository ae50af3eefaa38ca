// Continues a swarm seed after a loss that the fault model allows. A recorded history cannot be truncated, so the exempt
// partition is no longer compared with it. Neither is anything that may depend on that partition: transactions, groups,
// mirrors and the bucket. The records and jobs of the other partitions, and the checks of regular seeds, still count.

import type { DataLosses } from '../checkers/data-losses.ts'
import type { JobLosses } from '../checkers/job-losses.ts'
import { isDamaged } from '../checkers/partition-history.ts'
import { expectTrueVerdicts } from '../settled-verdicts.ts'
import { KafkaConnections } from './kafka-connections.ts'
import { readReplicas } from './kafka-readers.ts'
import { GROUP } from './swarm-queue.ts'
import type { Swarm } from './swarm.ts'

const HISTORY_CHECKERS = new Set(['swarm', 'retention', 'group', 'progress', 'bucket', 'mirror', 'restore', 'schemas'])
/** The invariants that concern one partition alone. Their violations name it. */
const PARTITION_INVARIANTS = /^(W1|W3|W7|W8|W9|P15):/
/** They concern one partition as long as the queue has its state and its dead letters. */
const QUEUE_INVARIANTS = /^Q\d+:/
const DRAINED_WITHIN_MS = 60_000
const FINISHED_WITHIN_MS = 15_000

/** True if the loss of records in the `lossy` partitions can explain a violation. */
export function isExcused(lossy: ReadonlySet<string>, checker: string, message: string, checksQueue = true): boolean {
  if (!HISTORY_CHECKERS.has(checker)) return false
  const isLocal = PARTITION_INVARIANTS.test(message) || (checksQueue && QUEUE_INVARIANTS.test(message))
  return !isLocal || message.split(/[\s@,:]/).some((word) => lossy.has(word))
}

/** Stops the clients, and checks the partitions that are not exempt, with their `jobs` if given. The faults must have ended. */
export async function checkSpared(swarm: Swarm, losses: DataLosses, jobs?: JobLosses): Promise<void> {
  const { cluster, recorder, running, world } = swarm
  swarm.phase = jobs === undefined ? 'stopping' : 'draining'
  swarm.writes.check()
  // An operation that waits for the exempt partition may leave a throttle or a quota in place.
  if (!(await world.until(() => !running.has('admin'), FINISHED_WITHIN_MS, 250))) return
  if (jobs !== undefined) await expectQueueDrained(swarm)
  swarm.phase = 'stopping'
  if (!losses.isUnprotected) await expectTrueVerdicts(cluster, losses, new Set(), jobs)
  const connections = new KafkaConnections(swarm, 'last')
  let problem: string | undefined
  const areComplete = async () => {
    const spared = recorder.liveLogs.filter((log) => {
      const { isr, replicas } = swarm.stateOf(log)!
      const partition = { ...log.identity, index: log.identity.partition }
      const isHealed = isr.length === replicas.length && !cluster.brokers.some((node) => isDamaged(node, partition))
      return isHealed && !losses.lossy.has(log.name) && !log.hasOpenTransaction
    })
    problem = await readReplicas(swarm, connections, spared)
    return problem === undefined
  }
  if (!(await world.until(areComplete, FINISHED_WITHIN_MS, 1_000)))
    world.fail('liveness', `after an exemption, ${problem}`)
}

async function expectQueueDrained({ goals, running, world }: Swarm): Promise<void> {
  const findProblem = () => (running.has('queue-admin') ? 'its operator is still at work' : goals.get(GROUP)?.())
  if (await world.until(() => findProblem() === undefined, DRAINED_WITHIN_MS, 250)) return
  world.fail('liveness', `after an exemption, the queue does not drain: ${findProblem()}`)
}
