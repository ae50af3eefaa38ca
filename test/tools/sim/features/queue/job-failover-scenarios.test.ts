// Tests how long a queue stalls after a crash. On virtual time, this is the cost of the protocol and its timers alone,
// whereas the `queue` drill also measures the machine.

import { expect } from 'chai'

import { jobScenario, type JobScenario } from './job-scenario.ts'

const PARTITIONS = 3
const JOB_MS = 50

/** Resolves with the longest time without a confirmed accept in any partition. */
async function stallAfterKill({ cluster, send, work, world }: JobScenario, pick: () => Promise<number>) {
  const acceptedMs = Array.from({ length: PARTITIONS }, (): number[] => [])
  for (let workers = 3; workers > 0; workers--) {
    work(
      {
        concurrency: 20,
        onSettled: ({ error, job }) => {
          if (error === undefined) acceptedMs[job.partition]!.push(world.nowMs)
        }
      },
      () => world.sleep(JOB_MS)
    )
  }
  const sendFor = async (ms: number) => {
    const sent = []
    for (const endMs = world.nowMs + ms; world.nowMs < endMs; await world.sleep(JOB_MS)) sent.push(send(PARTITIONS))
    await Promise.all(sent)
  }
  await sendFor(700)
  const [id] = await Promise.all([pick(), sendFor(200)])
  const killMs = world.nowMs
  cluster.node(`b${id}`).kill()
  await sendFor(700)
  const gapsOf = (times: readonly number[]) =>
    [...times.filter((ms) => ms > killMs), world.nowMs].map((ms, at, all) => ms - (all[at - 1] ?? killMs))
  return Math.max(...acceptedMs.flatMap(gapsOf))
}

describe('a simulated queue', () => {
  for (const role of ['its coordinator', 'another leader']) {
    it(`stalls for less than 300 ms after the crash of ${role}`, () =>
      jobScenario(PARTITIONS, async (scenario) => {
        const pick = async () => {
          const { coordinator } = await scenario.weir.admin.describeQueue('q')
          return role === 'its coordinator' ? coordinator : (coordinator % 3) + 1
        }
        const stallMs = await stallAfterKill(scenario, pick)
        expect(stallMs).to.be.below(300)
      }))
  }
})
