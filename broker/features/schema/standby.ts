// Replays the registry's log on a follower, so that a failover takes no longer with more schemas.
//
// The copy never serves a request. If in doubt it is discarded, and a new coordinator replays the whole log.

import { SerialQueue, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { valueOf } from '../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Ports, Timer } from '../../../src/lib/ports.ts'
import { baseOffset } from '../../../src/lib/records/batch.ts'
import { batchesIn, RecordWalker } from '../../../src/lib/records/record.ts'
import { recordAt } from '../../coordinator/latest-records.ts'
import { RegistryState } from './registry-state.ts'
import { registryCodec } from './schema-record-codec.ts'

export const POLL_MS = 250
const RETRY_MS = 10_000
const READ_BYTES = 256 * 1024
/** The start of a batch, with its offset, length, leader epoch and checksum. */
const IDENTITY_BYTES = 21
/** A smaller registry, such as that of a test, is not worth a parser process on every replica. */
export const WARM_PARSER_VERSIONS = 100

interface LogRead {
  readonly bytes: Uint8Array
  readonly nextOffset: number
}

export interface ReplicaLog {
  readonly logStartOffset: number
  readonly highWatermark: number
  readonly logEndOffset: number
  read(request: {
    offset: number
    endOffset: number
    maxBytes: number
    atLeastOneBatch: true
  }): LogRead | Promise<LogRead>
}

interface StandbyDependencies extends Pick<Ports, 'logger' | 'onInternalError' | 'timers'> {
  /** This broker's replica of the registry's topic, if it is open. */
  log(): ReplicaLog | undefined
  warmParser(): void
}

/** The state after all records before `offset`. */
export interface ReplayedLog {
  readonly state: RegistryState
  offset: number
}

interface Copy extends ReplayedLog {
  readonly log: ReplicaLog
  /** The high watermark when the copy was started. A missing record after it may be a deletion that the copy needs. */
  readonly contiguousFrom: number
  lastBatch: Buffer | undefined
}

export class RegistryStandby {
  readonly #deps: StandbyDependencies
  readonly #boundary: ErrorBoundary
  readonly #queue = new SerialQueue()
  #isFollower = false
  #timer: Timer | undefined
  #copy: Copy | undefined

  constructor(deps: StandbyDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'schema registry standby' })
  }

  setRole(role: 'leader' | 'follower' | 'none'): void {
    if (role === 'none') this.#copy = undefined
    if (this.#isFollower === (role === 'follower')) return
    this.#isFollower = role === 'follower'
    this.#schedule(POLL_MS)
  }

  /** Replays the rest of the log, including its uncommitted end, and gives the copy to the new coordinator. */
  takeOver(): Promise<ReplayedLog | undefined> {
    return this.#queue.run(async () => {
      const copy = this.#copy
      this.#copy = undefined
      return copy !== undefined && (await this.#advance(copy, copy.log.logEndOffset)) ? copy : undefined
    })
  }

  #schedule(delayMs: number): void {
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
    this.#timer = this.#isFollower
      ? this.#boundary.after(delayMs, () => this.#boundary.spawn(this.#queue.run(() => this.#poll())))
      : undefined
  }

  async #poll(): Promise<void> {
    const log = this.#deps.log()
    if (!this.#isFollower || log === undefined) return this.#schedule(POLL_MS)
    const { highWatermark, logStartOffset: offset } = log
    this.#copy ??= { log, state: new RegistryState(), offset, contiguousFrom: highWatermark, lastBatch: undefined }
    const copy = this.#copy
    if (copy.log !== log || copy.offset < highWatermark) {
      if (!(await this.#advance(copy, highWatermark))) this.#copy = undefined
      else if (copy.state.versionCount >= WARM_PARSER_VERSIONS) this.#deps.warmParser()
    }
    this.#schedule(this.#copy === undefined ? RETRY_MS : POLL_MS)
  }

  /** Resolves with false if the copy must be discarded. */
  async #advance(copy: Copy, endOffset: number): Promise<boolean> {
    const { log } = copy
    const read = async (offset: number, maxBytes: number) => {
      if (log !== this.#deps.log()) throw new Error('the log was closed')
      return await log.read({ offset, endOffset, maxBytes, atLeastOneBatch: true })
    }
    try {
      do {
        const { lastBatch, offset } = copy
        const next = offset < endOffset ? await read(offset, READ_BYTES) : undefined
        // An unclean election can replace committed records. If the last batch is still there, so are the earlier ones.
        if (lastBatch?.equals((await read(baseOffset(lastBatch), 1)).bytes.subarray(0, IDENTITY_BYTES)) === false)
          throw new Error(`the log has changed before offset ${offset}`)
        if (next === undefined) break
        replay(copy, next)
        if (copy.offset <= offset) throw new Error(`there is no record at offset ${offset}`)
        await yieldToEventLoop(this.#deps.timers)
      } while (copy.offset < endOffset)
      return true
    } catch (error) {
      this.#deps.logger.info('discarding the standby copy of the schema registry', { reason: String(error) })
      return false
    }
  }
}

function skipTo(copy: Copy, offset: number): void {
  if (offset > Math.max(copy.offset, copy.contiguousFrom)) throw new Error(`offset ${offset - 1} was compacted`)
  copy.offset = offset
}

function replay(copy: Copy, read: LogRead): void {
  // Views of a Buffer are slower to create.
  const bytes = new Uint8Array(read.bytes.buffer, read.bytes.byteOffset, read.bytes.length)
  let last: number | undefined
  for (const at of batchesIn(bytes)) {
    for (const walker = new RecordWalker(bytes, at); walker.next();) {
      const { key, offset, value } = recordAt(walker)
      skipTo(copy, offset)
      const record = key === null ? undefined : valueOf(registryCodec.decode(key, value))
      if (record === undefined || record.kind === 'unreadable') throw new Error(`offset ${offset} is unreadable`)
      copy.state.apply(record)
      copy.offset = offset + 1
    }
    last = at
  }
  skipTo(copy, read.nextOffset)
  if (last !== undefined) copy.lastBatch = Buffer.from(bytes.subarray(last, last + IDENTITY_BYTES))
}
