// Reads everything that a promoted cluster serves, before any application starts there, and compares it with the ledgers.

import { JOB_STATES } from '../../../../../src/lib/base/job-state.ts'
import { SchemaRegistryError } from '../../../../../src/client/schema/registry-error.ts'
import type { Admin, JobPosition, Weir } from '../../../../../src/client/types.ts'
import type { ListedJob } from '../../checkers/failover-jobs.ts'
import { positionText, type ServedOffset, type ServedRecord } from '../../checkers/failover-records.ts'
import { GroupOffsets } from '../group-offsets.ts'
import { ignoring, Operator } from '../operator.ts'
import type { Swarm } from '../swarm.ts'
import { GROUP, QUEUE, servedRecord, valueText, type Ledgers } from './ledgers.ts'

export interface PromotionResult {
  /** What was confirmed before this time must have survived. It is Infinity unless the promotion was forced. */
  readonly keptUntilMs: number
  /** True if the operator has accepted that the group's offsets differ. */
  readonly isGroupAccepted: boolean
}

/** Resolves with the committed records of all topics. */
export async function audit(
  swarm: Swarm,
  weir: Weir,
  ledgers: Ledgers,
  { isGroupAccepted, keptUntilMs }: PromotionResult
): Promise<readonly ServedRecord[]> {
  const operator = new Operator(swarm, weir.admin)
  const retrying = async <T>(read: () => Promise<T>) => {
    let result!: T
    await operator.retryUntilSuccess(async () => (result = await read()))
    return result
  }
  const served = await retrying(() => readRecords(swarm, weir))
  ledgers.records.audit(served, keptUntilMs)
  ledgers.group.audit(await retrying(() => readOffsets(swarm)), served, { keptUntilMs, isAccepted: isGroupAccepted })
  ledgers.schemas.audit(await retrying(() => readSchemas(weir, ledgers.schemas.ids)), keptUntilMs)
  ledgers.jobs.audit(served, await retrying(() => listJobs(weir.admin, served, swarm.topics[1]!)), keptUntilMs)
  const [loss] = (await retrying(() => weir.admin.listJobLosses())).losses
  if (loss !== undefined) swarm.world.fail('failback', `F4: the cluster reports lost jobs: ${JSON.stringify(loss)}`)
  return served
}

async function readRecords({ topics }: Swarm, weir: Weir): Promise<readonly ServedRecord[]> {
  const served: ServedRecord[] = []
  const consumer = weir.consumer({ topics, from: 'start', until: 'end', isolation: 'read_committed' })
  try {
    for await (const record of consumer) served.push(servedRecord(record))
  } finally {
    await consumer.close()
  }
  return served
}

export async function readOffsets(swarm: Swarm): Promise<readonly ServedOffset[]> {
  const groups = new GroupOffsets(swarm)
  const offsets: ServedOffset[] = []
  for (const log of swarm.recorder.liveLogs.filter(({ identity }) => identity.topic === swarm.topics[0])) {
    const { committedOffset } = await groups.fetch(GROUP, log)
    offsets.push({ ...log.identity, offset: committedOffset, endOffset: log.endOffset })
  }
  return offsets
}

async function readSchemas({ schemas }: Weir, ids: readonly number[]): Promise<ReadonlyMap<number, string>> {
  const found = new Map<number, string>()
  for (const id of ids) {
    try {
      found.set(id, (await schemas.getSchema(id)).schema)
    } catch (error) {
      if (!(error instanceof SchemaRegistryError) || error.status !== 404) throw error
    }
  }
  return found
}

async function listJobs(
  admin: Admin,
  served: readonly ServedRecord[],
  topic: string
): Promise<ReadonlyMap<string, ListedJob>> {
  const queue = await admin.describeQueue(QUEUE).catch(ignoring('GROUP_ID_NOT_FOUND'))
  const started = queue?.partitions.filter(({ startOffset }) => startOffset >= 0).map(({ partition }) => partition)
  // Where the queue has no position yet, workers begin with the first record.
  const unread = served.filter((record) => record.topic === topic && started?.includes(record.partition) !== true)
  const listed = new Map<string, ListedJob>(
    unread.map((one) => [positionText(one), { isDead: false, value: one.value }])
  )
  // A job that falls due during the listing moves to a state that may have been listed already.
  for (const state of queue === undefined ? [] : [...JOB_STATES, 'blocked' as const, 'ready' as const]) {
    let from: JobPosition | undefined
    do {
      const { jobs, next, unavailable } = await admin.listJobs(QUEUE, { state, from, limit: 200 })
      if (unavailable.length > 0) throw unavailable[0]!.error
      for (const job of jobs)
        listed.set(positionText(job), { isDead: state === 'dead', value: job.content && valueText(job.content.value) })
      from = next
    } while (from !== undefined)
  }
  return listed
}
