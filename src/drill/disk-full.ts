// The drill `disk-full`: fills the volume of all brokers up to their limit with a file, and removes it again. While the
// volume is full, records are refused and everything else must work. Measures how soon writes resume afterwards.

import { sleep } from '../base/async.ts'
import { weirError } from '../base/error-code.ts'
import type { Weir } from '../client/types.ts'
import { DiskError, type Clock, type Disk, type Timers } from '../ports.ts'
import type { Ledger } from './ledger.ts'
import { until } from './steady.ts'

const CHUNK = new Uint8Array(4 * 1024 * 1024)
const FILLER = 'filler'
/** After this time without an acknowledgement all brokers refuse records, and a controller would have moved leaders. */
const SILENT_MS = 3_000
const TOPIC = 'trimmed'
const RECORDS = 100

/** A volume that the drill can fill, at least up to the limit of the brokers. */
export interface Volume {
  readonly disk: Disk
  /** A directory on it. */
  readonly dir: string
  /** Tolerance for other programs that use the volume: free space may change by this much during the drill. */
  readonly marginBytes: number
  /** Value of `log.min.free.bytes` with which only the drill's file can make the brokers refuse records. */
  readonly limitBytes: number
}

/** The first of `places` that has space for the filler and can be written to. Rejects with WeirError without one. */
export async function volumeFor(disk: Disk, places: readonly Pick<Volume, 'dir' | 'marginBytes'>[]): Promise<Volume> {
  const seen: string[] = []
  for (const { dir, marginBytes } of places) {
    try {
      const { usableBytes } = await disk.space(dir)
      seen.push(`${dir} has ${usableBytes} bytes free, ${4 * marginBytes} are wanted`)
      if (usableBytes < 4 * marginBytes) continue
      const probe = `${dir}/${FILLER}-${usableBytes}`
      await disk.createNow(probe).close()
      await disk.remove(probe)
      return { disk, dir, marginBytes, limitBytes: usableBytes - marginBytes }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      seen.push(error.message)
    }
  }
  throw weirError(
    'KAFKA_STORAGE_ERROR',
    `there is no volume to fill: ${seen.join('; ')}`,
    'free space there, or set TMPDIR to a directory elsewhere'
  )
}

export interface DiskFullDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly volume: Volume
  readonly ledger: Ledger
  /** Topic of the workload; `partitions` has all of its partitions. */
  readonly topic: string
  readonly partitions: readonly number[]
}

/**
 * Resolves with the time from the removal of the file until every partition accepts records, ms. Rejects with WeirError
 * when an operation fails that needs no space, or when a leader changed.
 */
export async function fillAndFree(deps: DiskFullDependencies): Promise<number> {
  const {
    weir,
    clock,
    volume: { disk, dir },
    ledger,
    partitions,
    topic
  } = deps
  await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 3 })
  const producer = weir.producer()
  await Promise.all(
    Array.from({ length: RECORDS }, (_unset, number) => producer.send({ topic: TOPIC, value: String(number) }))
  )
  await producer.close()
  const leaders = async () =>
    (await weir.admin.listPartitions([topic]))
      .map(({ partition, leader, leaderEpoch }) => `${partition}: ${leader} in ${leaderEpoch}`)
      .join()
  const before = await leaders()
  const path = `${dir}/weir-${FILLER}-${Math.floor(clock.monotonicMs())}`
  try {
    await fill(deps, path)
    const newest = () => Math.max(...partitions.map((partition) => ledger.silences.lastMs(partition)))
    await until(deps, 'records are refused', () => clock.monotonicMs() - newest() > SILENT_MS)
    await serveWithoutSpace(weir)
  } finally {
    await disk.remove(path)
  }
  const freedMs = clock.monotonicMs()
  await until(deps, 'every partition takes records again', () =>
    partitions.every((partition) => ledger.silences.lastMs(partition) >= freedMs)
  )
  const resumedMs = clock.monotonicMs() - freedMs
  const after = await leaders()
  if (after !== before) {
    throw weirError('KAFKA_STORAGE_ERROR', `leaders moved although no broker had space: ${before}, then ${after}`)
  }
  return resumedMs
}

async function fill({ timers, volume: { disk, marginBytes } }: DiskFullDependencies, path: string): Promise<void> {
  const file = await disk.open(path, { create: true })
  try {
    for (let at = 0; at < 2 * marginBytes; at += CHUNK.length) {
      file.writeNow([CHUNK], at)
      await sleep(timers, 0)
    }
    // A file system may find blocks only now.
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Reads, trims, deletes and creates. */
async function serveWithoutSpace(weir: Weir): Promise<void> {
  let records = 0
  for await (const { value } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) {
    if (value !== null) records++
  }
  if (records !== RECORDS) {
    throw weirError('KAFKA_STORAGE_ERROR', `${records} of ${RECORDS} records could be read from a full volume`)
  }
  await weir.admin.trimPartition({ topic: TOPIC, partition: 0 }, 'end')
  await weir.admin.deleteTopic(TOPIC)
}
