// The `disk-full` drill. It writes a large file until the brokers' volume reaches the free space limit, then deletes
// the file. While the volume is full, produce requests must be rejected and all other operations must succeed. The
// drill measures how quickly writes resume.

import { sleep } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import type { Weir } from '../client/types.ts'
import { DiskError, type Clock, type Disk, type Timers } from '../lib/ports.ts'
import type { Ledger } from './ledger.ts'
import { until } from './polling.ts'

const CHUNK = new Uint8Array(4 * 1024 * 1024)
const FILLER = 'filler'
/**
 * If no record is acknowledged for this long, the drill assumes that all brokers are rejecting writes. This time is
 * also long enough for any leader change that the full disk might cause.
 */
const SILENT_MS = 3_000
const TOPIC = 'trimmed'
const RECORDS = 100

/** A volume that the drill can fill until its free space falls below the brokers' `log.min.free.bytes`. */
export interface Volume {
  readonly disk: Disk
  /** A directory on the volume. */
  readonly dir: string
  /** Tolerance for other programs that use the volume: free space may change by this much during the drill. */
  readonly marginBytes: number
  /** The value to use for `log.min.free.bytes`. Free space falls below it only when the drill fills the volume. */
  readonly limitBytes: number
}

/**
 * Returns the first candidate volume that is writable and has enough space. Rejects with WeirError if there is no such
 * volume.
 */
export async function chooseVolume(
  disk: Disk,
  candidates: readonly Pick<Volume, 'dir' | 'marginBytes'>[]
): Promise<Volume> {
  const seen: string[] = []
  for (const { dir, marginBytes } of candidates) {
    try {
      const { usableBytes } = await disk.space(dir)
      seen.push(`${dir} has ${usableBytes} bytes free, but ${4 * marginBytes} are required`)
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
    `no suitable volume for the drill: ${seen.join('; ')}`,
    'free up disk space, or set TMPDIR to a directory on another volume'
  )
}

export interface DiskFullDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly volume: Volume
  readonly ledger: Ledger
  /** The topic of the workload. `partitions` lists all of its partitions. */
  readonly topic: string
  readonly partitions: readonly number[]
}

/**
 * Runs one trial. Resolves with the recovery time in milliseconds, measured from the deletion of the file until every
 * partition accepts records. Rejects with WeirError if an operation that needs no disk space fails, or if a leader
 * changes.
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
    const newest = () => Math.max(...partitions.map((partition) => ledger.ackGaps.lastMs(partition)))
    await until(deps, 'produce requests to be rejected', () => clock.monotonicMs() - newest() > SILENT_MS)
    await verifyOperationsOnFullDisk(weir)
  } finally {
    await disk.remove(path)
  }
  const freedMs = clock.monotonicMs()
  await until(deps, 'all partitions to accept records again', () =>
    partitions.every((partition) => ledger.ackGaps.lastMs(partition) >= freedMs)
  )
  const resumedMs = clock.monotonicMs() - freedMs
  const after = await leaders()
  if (after !== before) {
    throw weirError('KAFKA_STORAGE_ERROR', `leaders changed while all disks were full: from ${before} to ${after}`)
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
    // Some file systems delay block allocation until the file is synced.
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Checks that a topic can still be consumed, trimmed and deleted while the disk is full. */
async function verifyOperationsOnFullDisk(weir: Weir): Promise<void> {
  let records = 0
  for await (const { value } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) {
    if (value !== null) records++
  }
  if (records !== RECORDS) {
    throw weirError('KAFKA_STORAGE_ERROR', `only ${records} of ${RECORDS} records were readable on a full volume`)
  }
  await weir.admin.trimPartition({ topic: TOPIC, partition: 0 }, 'end')
  await weir.admin.deleteTopic(TOPIC, { purge: true })
}
