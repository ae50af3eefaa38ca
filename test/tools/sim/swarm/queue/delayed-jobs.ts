// Produces the delayed jobs of a swarm simulation's queue, and steps the clocks that decide when they are due.

import { DUE_TIME_HEADER } from '../../../../../src/lib/base/due-time.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import { WALL_EPOCH_MS } from '../../sim-ports.ts'
import { drawContent } from '../records.ts'
import { connectProcess } from '../sdk-process.ts'
import { pick } from '../swarm-plan.ts'
import { HOUR_MS, type SwarmQueue } from './swarm-queue.ts'
import type { Swarm } from '../swarm.ts'

const WRITER = 'scheduler'
const BURST_JOBS = 600
const BURST_KEYS = 50
const DELAY_MS_MAX = 8_000
const STEP_MS_MAX = 5_000

export async function produceDelayedJobs(swarm: Swarm, { checkers, plan }: SwarmQueue): Promise<void> {
  const { world, writes } = swarm
  const weir = await connectProcess(swarm, new ProcessLifetime(WRITER))
  const producer = weir.producer({ batchBytes: 1_024, deliveryTimeoutMs: 8_000, maxBlockMs: 4_000 })
  const send = (random: Random, to: { topic: string; partition?: number; key?: string }) => {
    const id = writes.add(WRITER)
    const delayMs = random.below(12) > 0 ? random.below(DELAY_MS_MAX) - 500 : pick(random, [HOUR_MS, HOUR_MS, Infinity])
    const dueMs = WALL_EPOCH_MS + Math.floor(world.nowMs) + delayMs
    // A job that is due after the run has its own key, which it would otherwise block.
    const job = { ...drawContent(id, world.nowMs, random), ...to, ...(delayMs === HOUR_MS && { key: id }) }
    // With a plain header, as a Kafka producer sets it, only the leader checks the time. `Infinity` is malformed.
    const header = { key: DUE_TIME_HEADER, value: Buffer.from(String(dueMs)) }
    const isPlain = delayMs === Infinity || random.below(2) === 0
    const due = isPlain ? { headers: [...job.headers, header] } : { deliverAt: dueMs }
    checkers.dueTimes.byId.set(id, dueMs)
    producer.send({ ...job, ...due }).then((delivery) => writes.acknowledged(id, delivery), swarm.note)
  }
  let roundsToBurst = plan.hasBurst ? swarm.plan.script.randomFor('burst').below(20) : Infinity
  await swarm.repeat(WRITER, 500, (random) => {
    const topic = pick(random, swarm.topics)
    send(random, { topic })
    for (let left = roundsToBurst-- === 0 ? BURST_JOBS : 0; left > 0; left--) {
      send(random, { topic, partition: 0, key: `b${left % BURST_KEYS}` })
    }
    return Promise.resolve()
  })
  await weir.close().catch(swarm.note)
}

/** Steps the wall clocks of brokers forward or backward, and corrects them a little later. */
export function stepClocks(swarm: Swarm): Promise<void> {
  return swarm.repeat('clock-step', 3_000, async (random, step) => {
    const { clock, name } = pick(random, swarm.cluster.brokers)
    const stepMs = random.below(2 * STEP_MS_MAX) - STEP_MS_MAX
    swarm.world.note('nemesis', step, `${name} ${stepMs} ms`)
    clock.jumpWall(stepMs)
    await swarm.world.sleep(random.below(3_000))
    clock.jumpWall(-stepMs)
  })
}

/** Advances the clocks of a cluster that takes over a queue, so that what was due in `source` is also due there. */
export function catchUpClocks({ cluster }: Swarm, source: Swarm): void {
  const latestMs = Math.max(...Array.from(source.cluster.machines.values(), ({ time }) => time.highestWallMs))
  for (const { clock } of cluster.machines.values()) clock.jumpWall(Math.max(0, latestMs - clock.wallMs))
}

/** Corrects the clocks that the faults have left so far behind that jobs would not become due during the run. */
export function correctSlowClocks({ cluster, world }: Swarm): void {
  const latestMs = Math.max(WALL_EPOCH_MS + world.nowMs, ...cluster.brokers.map(({ clock }) => clock.highestWallMs))
  for (const { clock } of cluster.nodes) {
    if (latestMs - clock.wallMs > 2 * STEP_MS_MAX) clock.jumpWall(latestMs - clock.wallMs)
  }
}
