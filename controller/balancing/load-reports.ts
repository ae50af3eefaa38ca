// Collects load reports from the brokers on demand. While a collection is open, the responses to a broker's heartbeats
// ask it for a report, which it sends in pages. Reports are not kept, so a plan never uses outdated ones.

import { deferred, type Deferred } from '../../src/lib/base/async.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import { LOAD_PAGE_REPLICAS_MAX } from '../../src/lib/base/size-limits.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Timer, Timers } from '../../src/lib/ports.ts'
import type { ReportLoadRequest } from '../../src/lib/rpc/messages.ts'
import type { BrokerLoad, ReplicaLoad } from '../planner/cluster-model.ts'

/** It is shorter than one attempt of an SDK call, so that the caller learns which report is missing. */
export const COLLECTION_TIMEOUT_MS = 3_000
/** The time that is left when brokers are asked without waiting for their next heartbeat, which may be too late. */
const REMINDER_LEFT_MS = 2_000
/** A longer report is discarded. */
const REPORT_REPLICAS_MAX = 1_000_000
/** The interval between checks for brokers that have been fenced instead of reporting. */
const POLL_MS = 100

export interface LoadReportsDependencies {
  readonly timers: Timers
  image(): MetadataImage
}

interface Collection {
  readonly complete: Map<number, BrokerLoad>
  /** The pages so far of the reports that are not complete, and the number of replicas that those pages listed. */
  readonly partial: Map<number, { readonly replicas: ReplicaLoad[]; listed: number }>
  readonly result: Deferred<ReadonlyMap<number, BrokerLoad>>
  timer: Timer | undefined
}

export class LoadReports {
  /** Called once for each collection in which reports are still missing after a while. */
  onOverdue: (() => void) | undefined
  readonly #deps: LoadReportsDependencies
  #collection: Collection | undefined

  constructor(deps: LoadReportsDependencies) {
    this.#deps = deps
  }

  /**
   * Resolves with the reports, keyed by broker id, once every unfenced broker has sent one. After
   * `COLLECTION_TIMEOUT_MS`, or when `stop` is called, it resolves with the reports that have arrived.
   */
  collect(): Promise<ReadonlyMap<number, BrokerLoad>> {
    if (this.#collection !== undefined) return this.#collection.result.promise
    const collection: Collection = { complete: new Map(), partial: new Map(), result: deferred(), timer: undefined }
    this.#collection = collection
    this.#poll(collection, COLLECTION_TIMEOUT_MS)
    return collection.result.promise
  }

  isWantedFrom(brokerId: number): boolean {
    return this.#collection !== undefined && !this.#collection.complete.has(brokerId)
  }

  /** Ignores a page that is not wanted, does not follow the previous page, or comes from a stale registration. */
  receive(page: ReportLoadRequest): void {
    checkPage(page)
    const { brokerId, brokerEpoch, replicasBefore, spareBytes, sendBytesPerSecond, receiveBytesPerSecond } = page
    const image = this.#deps.image()
    const collection = this.#collection
    if (collection === undefined || image.brokers.get(brokerId)?.epoch !== brokerEpoch) return
    if (replicasBefore === 0) collection.partial.set(brokerId, { replicas: [], listed: 0 })
    const report = collection.partial.get(brokerId)
    if (report?.listed !== replicasBefore) return
    report.listed += page.replicas.length
    const hosted = page.replicas.filter(({ topicId, partition }) =>
      image.topics.get(topicId)?.partitions[partition]?.replicas.includes(brokerId)
    )
    report.replicas.push(...hosted)
    if (page.hasMore && report.listed < REPORT_REPLICAS_MAX) return
    collection.partial.delete(brokerId)
    if (page.hasMore) return
    collection.complete.set(brokerId, {
      spareBytes,
      sendBytesPerSecond,
      receiveBytesPerSecond,
      replicas: report.replicas
    })
    if (missingReports(image, collection.complete).length === 0) this.stop()
  }

  /** Closes the open collection, if there is one. */
  stop(): void {
    const collection = this.#collection
    this.#collection = undefined
    if (collection?.timer !== undefined) this.#deps.timers.cancel(collection.timer)
    collection?.result.resolve(collection.complete)
  }

  #poll(collection: Collection, leftMs: number): void {
    if (leftMs <= 0 || missingReports(this.#deps.image(), collection.complete).length === 0) return this.stop()
    if (leftMs === REMINDER_LEFT_MS) this.onOverdue?.()
    collection.timer = this.#deps.timers.after(POLL_MS, () => this.#poll(collection, leftMs - POLL_MS))
  }
}

/** Returns the ids of the unfenced brokers that are not in `reports`. */
export function missingReports({ brokers }: MetadataImage, reports: ReadonlyMap<number, unknown>): number[] {
  return [...brokers.values()].filter(({ id, fenced }) => !fenced && !reports.has(id)).map(({ id }) => id)
}

function checkPage({ replicas, sendBytesPerSecond, receiveBytesPerSecond }: ReportLoadRequest): void {
  if (replicas.length > LOAD_PAGE_REPLICAS_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `the report has ${replicas.length} replicas, but the limit is ${LOAD_PAGE_REPLICAS_MAX}`,
      'split it into smaller pages'
    )
  }
  const isNegative = replicas.some(
    (one) => Math.min(one.sizeBytes, one.producedBytesPerSecond, one.fetchedBytesPerSecond) < 0
  )
  if (isNegative || Math.min(sendBytesPerSecond, receiveBytesPerSecond) < 0) {
    throw weirError('INVALID_REQUEST', 'the report has a negative size or rate')
  }
}
