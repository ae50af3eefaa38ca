// Restores single topics into the running cluster during the faults, and compares them with their points (O13).

import type { Weir } from '../../../../../src/client/types.ts'
import { findCutDifference } from '../../checkers/log-cuts.ts'
import type { ReadRecord } from '../../checkers/reader-checker.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import { Operator } from '../operator.ts'
import { readRecord } from '../records.ts'
import { connectProcess } from '../sdk-process.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import type { PointObserver } from './point-observer.ts'

const READ_WITHIN_MS = 60_000

export async function restoreTopics(swarm: Swarm): Promise<void> {
  const weir = await connectProcess(swarm, new ProcessLifetime('operator3'), 5_000)
  await swarm.repeat('topic-restore', 12_000, async (random, step) => {
    const topic = pick(random, swarm.topics)
    // The checkers recognize a compacted topic by the start of its name.
    const newName = `${topic}.restored`
    // The oldest point is the next to expire.
    const atMs = pick(random, [undefined, swarm.cluster.image!.backup?.floor?.timeMs])
    swarm.world.note('admin', step, `${topic} as ${newName} at ${atMs ?? 'the newest point'}`)
    await weir.admin.restoreTopic(topic, { newName, atMs })
  })
  await weir.close()
}

/** The faults must be healed. */
export async function checkRestoredTopics(swarm: Swarm, points: PointObserver): Promise<void> {
  for (const { name, source } of swarm.cluster.image!.topics.values()) {
    if (source === undefined) continue
    const weir = await swarm.cluster.connect()
    await new Operator(swarm, weir.admin).retryUntilSuccess(() => weir.admin.waitForRestore({ topic: name }))
    const records = await readRestored(swarm, weir, [name])
    await weir.close()
    const fail = (what: string) => swarm.fail(`O13: in ${name}, restored from point ${source.pointSequence}, ${what}`)
    const cuts = [...(points.find(source.archiveId, source.pointSequence)?.cuts ?? [])].filter(
      ([{ identity }]) => identity.topicId === source.sourceTopicId
    )
    if (cuts.length === 0) fail('no partition is from a published point')
    for (const [log, cut] of cuts) {
      const own = records.filter(({ partition }) => partition === log.identity.partition)
      const difference = findCutDifference(log, cut, own)
      if (difference !== undefined) fail(difference)
    }
    swarm.world.coverage.reached('bucket: a restored topic is checked')
  }
}

/** Returns the committed records, or those that could be read in time. */
export async function readRestored(
  { note, world }: Swarm,
  weir: Weir,
  topics: readonly string[]
): Promise<ReadRecord[]> {
  const consumer = weir.consumer({ topics, from: 'start', until: 'end', isolation: 'read_committed' })
  const records: ReadRecord[] = []
  for (const endMs = world.nowMs + READ_WITHIN_MS; !consumer.finished && world.nowMs < endMs;) {
    records.push(...((await consumer.poll(500).catch(note)) ?? []).map(readRecord))
  }
  await consumer.close()
  return records
}
