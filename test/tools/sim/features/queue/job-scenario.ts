// The fixture for scenario tests of workers: a topic `jobs` and a queue `q` in a simulated cluster.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import type { ActiveJob, JobHandler, Worker, WorkerOptions } from '../../../../../src/client/types.ts'
import { scenario, type Scenario } from '../../scenario.ts'

export interface JobStart {
  /** The index of the worker, in the order of creation. */
  readonly worker: number
  readonly partition: number
  readonly value: string
  readonly atMs: number
}

export interface JobScenario extends Scenario {
  readonly starts: readonly JobStart[]
  readonly work: (options?: Partial<WorkerOptions>, handler?: JobHandler<ActiveJob>) => Worker
  /** Sends jobs to the partitions in turn. */
  readonly send: (count: number, key?: string) => Promise<unknown>
  readonly alter: (set: Readonly<Record<string, string>>) => Promise<void>
  readonly untilStarted: (count: number) => Promise<void>
  /** Returns the codes of the findings of `explain`. */
  readonly findings: () => Promise<readonly string[]>
}

export const hang = () => new Promise<void>(noop)

/** A `featureLevel` of 0 selects the newest. */
export function jobScenario(
  partitions: number,
  act: (scenario: JobScenario) => Promise<void>,
  featureLevel = 0
): Promise<void> {
  const run = async (base: Scenario) => {
    const { weir, world } = base
    await weir.admin.createTopic({ name: 'jobs', partitions })
    await weir.admin.waitForTopic('jobs', 10_000)
    const producer = weir.producer()
    const starts: JobStart[] = []
    let workers = 0
    let sent = 0
    await act({
      ...base,
      starts,
      work: (options, handler = noop) => {
        const worker = workers++
        return weir.worker({ group: 'q', topics: ['jobs'], onWarning: noop, onSettled: noop, ...options }, (job) => {
          starts.push({
            worker,
            partition: job.partition,
            value: Buffer.from(job.value!).toString(),
            atMs: world.nowMs
          })
          return handler(job)
        })
      },
      send: (count, key) =>
        Promise.all(
          Array.from({ length: count }, () =>
            producer.send({ topic: 'jobs', partition: sent % partitions, key: key ?? null, value: String(sent++) })
          )
        ),
      alter: (set) => weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { set }),
      untilStarted: async (count) => {
        await world.until(() => starts.length >= count, 30_000)
        expect(starts.length).to.be.at.least(count)
      },
      findings: async () => (await weir.admin.explain({ queue: 'q' })).findings.map(({ code }) => code)
    })
  }
  return scenario(1, 2, run, undefined, { 'initial.feature.level': String(featureLevel) })
}
