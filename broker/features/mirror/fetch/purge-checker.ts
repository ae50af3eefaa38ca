// Runs the purge checks of one mirror (see purge-check.ts). They read both logs, so they run one at a time, over a
// separate connection, and count against the throttle.

import { sleep, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource, SourceConnection } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { CopyThrottle } from './copy-throttle.ts'
import { scanBatches } from './fetched-batches.ts'
import { findPurged, findReplaced, type PurgeCheck } from './purge-check.ts'
import type { SourceLink } from './source-link.ts'
import { failureReason, fetchPage, listBounds, PAGE_BYTES } from './source-requests.ts'

const RECHECK_MS = 100

type Check = (connection: SourceConnection) => Promise<void>

export interface PurgeCheckerDependencies extends Pick<Ports, 'clock' | 'random' | 'timers'> {
  readonly throttle: CopyThrottle
  readonly source: KafkaSource
}

export class PurgeChecker {
  readonly #deps: PurgeCheckerDependencies
  /** A partition has at most one entry of each kind. */
  readonly #queue = new Map<string, { readonly link: SourceLink; readonly check: Check }>()
  #isRunning = false

  constructor(deps: PurgeCheckerDependencies) {
    this.#deps = deps
  }

  /** See `LinkDependencies.checkPurges`. */
  add(link: SourceLink): Promise<void> {
    return this.#enqueue('next', link, (connection) => this.#checkNext(link, connection))
  }

  /** See `LinkDependencies.checkCopied`. */
  addCopied(link: SourceLink, endOffset: number, onPassed: () => Promise<void>): Promise<void> {
    return this.#enqueue('copied', link, async (connection) => {
      const sourceStart = valueOf((await listBounds(connection, [link], 'start'))[0]![1])
      const logs = this.#logs(link, connection, sourceStart, () => link.decidedOffset)
      const purged = await findPurged({ ...logs, endOffset, openTransactions: new Map() })
      if (!link.isCurrent) return
      const { copy } = link
      // Both logs are compacted while they are read, so only the same finding confirms an earlier one.
      if (purged === undefined || copy.suspicion?.reason.includes(`${purged} `) !== true) copy.suspicion = undefined
      if (purged === undefined) await onPassed()
      else suspectPurge(link, purged)
    })
  }

  async #enqueue(kind: string, added: SourceLink, task: Check): Promise<void> {
    this.#queue.set(`${kind} ${added.topic} ${added.index}`, { link: added, check: task })
    if (this.#isRunning) return
    this.#isRunning = true
    try {
      for (const [key, { check, link }] of this.#queue) {
        this.#queue.delete(key)
        if (link.isCurrent) await this.#connectAndCheck(link, check)
      }
    } finally {
      this.#isRunning = false
    }
  }

  async #connectAndCheck(link: SourceLink, check: Check): Promise<void> {
    let connection
    try {
      connection = await this.#deps.source.connect(link.source.address)
      // This fails while a new leader's high watermark is too low, which could hide the latest record of a key.
      valueOf((await listBounds(connection, [link], 'end'))[0]![1])
      await check(connection)
    } catch (error) {
      link.retry(failureReason(error))
    } finally {
      connection?.close()
    }
  }

  async #checkNext(link: SourceLink, connection: SourceConnection): Promise<void> {
    const { clock } = this.#deps
    const { log } = link.copy.partition
    const endOffset = log.logEndOffset
    const sentMs = clock.monotonicMs()
    // These batches are fetched first, so they include everything in their range that the check finds at the source.
    const next = await this.#read(link, connection, endOffset)
    if (next === undefined) throw weirError('OFFSET_NOT_AVAILABLE', `the source has no stable offset ${endOffset}`)
    const { copy, mayMissPurges } = link
    const check: PurgeCheck = {
      ...this.#logs(link, connection, next.logStartOffset, () => endOffset),
      endOffset,
      trustsMarkers: !mayMissPurges || log.logStartOffset === endOffset,
      openTransactions: new Map(log.producers.openCopies.map((one) => [one.producerId, one.currentTxnStartOffset]))
    }
    const replaced = link.isUnproven ? await findReplaced(check) : undefined
    if (replaced !== undefined) {
      return link.suspect('truncated', `the source has replaced the records that were copied at offset ${replaced}`)
    }
    const purged = await findPurged(check)
    if (purged === undefined) return link.finishCheck(next, next.highWatermark, sentMs, connection)
    if (!link.isCurrent) return
    copy.markersEnd = Math.min(copy.markersEnd ?? Infinity, next.highWatermark)
    if (check.openTransactions.size > 0 && next.lastStableOffset < copy.markersEnd) {
      return link.retry(`waiting for the source's transaction at offset ${next.lastStableOffset} to end`)
    }
    if (!mayMissPurges && !copy.mark.isSet)
      return link.suspect('truncated', `the source has lost copied records, and lacks ${purged}`)
    suspectPurge(link, purged)
  }

  #logs(link: SourceLink, connection: SourceConnection, sourceStart: number, copyEnd: () => number) {
    const { random, timers } = this.#deps
    const { log } = link.copy.partition
    return {
      startOffset: Math.max(log.logStartOffset, sourceStart),
      secret: Uint32Array.from({ length: 4 }, () => random.uint32()),
      readSource: (offset: number) => this.#read(link, connection, offset),
      readCopy: async (from: number) => {
        await yieldToEventLoop(timers)
        const offset = Math.max(from, log.logStartOffset)
        const endOffset = copyEnd()
        if (offset >= endOffset || !link.isCurrent) return undefined
        const { aborted, bytes, nextOffset } = await link.readCopy(offset, PAGE_BYTES, { endOffset })
        // The bytes may belong to the tail cache, which reuses its buffers.
        return { bytes: Buffer.from(bytes), aborted: aborted ?? log.producers.aborted.within(offset, nextOffset) }
      }
    }
  }

  /** Reads validated batches from the source. Resolves with undefined at its last stable offset. */
  async #read(link: SourceLink, connection: SourceConnection, offset: number) {
    const { throttle, timers } = this.#deps
    while (link.isCurrent) {
      const page = await fetchPage(connection, link, offset)
      if (page === 'throttled') continue
      if (offset >= page.lastStableOffset) return undefined
      const batches = scanBatches(page.records ?? new Uint8Array(0), offset, true)
      const { bytes, defect } = batches
      link.rejectDefect(batches)
      if (defect !== undefined || bytes.length === 0) break
      const ticket = throttle.charge(bytes.length)
      while (throttle.delayMs(ticket) > 0 && link.isCurrent) await sleep(timers, RECHECK_MS)
      return { ...page, ...batches, aborted: page.abortedTransactions ?? [] }
    }
    throw weirError('OFFSET_NOT_AVAILABLE', `the source returns no records for offset ${offset}`)
  }
}

function suspectPurge(link: SourceLink, purged: string): void {
  const setting = `delete.retention.ms=${link.copy.partition.config['delete.retention.ms']}`
  link.suspect('purged', `compaction at the source removed ${purged} before it was copied (${setting})`)
}
