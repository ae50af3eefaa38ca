// Sizes the HTTP/2 flow control windows in which one connection receives requests. A window of 64 KiB, the default,
// carries only that much per round trip.
//
// Node.js renews the connection's window as soon as data arrives, so that window holds no memory, and stays open. A
// paused stream buffers its whole window, however, and one setting sizes the windows of all streams. They are therefore
// open only while the client sends bulk data and memory is reserved for them, and close when paused streams start to
// fill. A client receives that setting before any further credit, so at most one connection window can still arrive.

import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'

import type { WindowBudget } from '../base/memory/window-budget.ts'

const DEFAULT_WINDOW_BYTES = 65_535
const FRAME_BYTES_MAX = 16_384
/** The windows stay open for this long at a time. The next term follows unless it is unused, or others need one. */
const TERM_MS = 1_000

export class ReceiveWindows {
  readonly #session: ServerHttp2Session
  readonly #budget: WindowBudget
  readonly #onViolation: (reason: string) => void
  #isEnabled = false
  /** `draining` lasts until the streams have consumed the backlog. `yielding` gives other connections a turn. */
  #state: 'closed' | 'opening' | 'open' | 'closing' | 'draining' | 'yielding' = 'closed'
  #release: (() => void) | undefined
  /** The bytes that the streams buffer beyond what default windows would allow. */
  #backlogBytes = 0
  #termMs = 0
  #hasBulkData = false
  /** The budget's refusals when the term started. */
  #refusals = 0

  /** `onViolation` must close the connection. */
  constructor(session: ServerHttp2Session, budget: WindowBudget, onViolation: (reason: string) => void) {
    this.#session = session
    this.#budget = budget
    this.#onViolation = onViolation
    session.once('close', () => {
      this.#releaseMemory()
    })
  }

  /** Opens the connection's window, and lets the streams' windows open. Call it once the client is authenticated. */
  enable(): void {
    if (this.#session.destroyed) return
    this.#isEnabled = true
    this.#session.setLocalWindowSize(this.#budget.windowBytes)
    if (this.#hasBulkData) this.#open()
  }

  /** Must be called for every stream, before it is read. Returns the function to call when data has arrived. */
  track(stream: ServerHttp2Stream): (bytes: number) => void {
    const defaultBytes = DEFAULT_WINDOW_BYTES + stream.readableHighWaterMark + FRAME_BYTES_MAX
    let receivedBytes = 0
    let backlogBytes = 0
    const measure = () => {
      const bytes = stream.destroyed ? 0 : Math.max(stream.readableLength - defaultBytes, 0)
      if (bytes === backlogBytes) return
      if (backlogBytes === 0) stream.on('data', measure).on('close', measure)
      if (bytes === 0) stream.off('data', measure).off('close', measure)
      this.#backlogBytes += bytes - backlogBytes
      backlogBytes = bytes
      this.#advance()
    }
    const count = (bytes: number) => {
      measure()
      receivedBytes += bytes
      // This is reached within the first round trip, and opens the windows before the second one.
      if (receivedBytes < DEFAULT_WINDOW_BYTES) return
      receivedBytes = 0
      this.#open()
    }
    count(stream.readableLength)
    return count
  }

  tick(elapsedMs: number): void {
    if (this.#state !== 'open' && this.#state !== 'yielding') return
    this.#termMs += elapsedMs
    if (this.#termMs < TERM_MS) return
    if (this.#state === 'yielding') this.#state = 'closed'
    else if (this.#hasBulkData && !this.#isContended()) this.#startTerm()
    else this.#close()
  }

  #open(): void {
    this.#hasBulkData = true
    if (!this.#isEnabled || this.#state !== 'closed' || this.#session.destroyed) return
    this.#release = this.#budget.reserve()
    if (this.#release === undefined) return
    this.#state = 'opening'
    this.#resize(this.#budget.windowBytes, () => {
      if (this.#state !== 'opening') return
      this.#state = 'open'
      this.#startTerm()
    })
  }

  #close(): void {
    this.#state = 'closing'
    this.#resize(DEFAULT_WINDOW_BYTES, () => {
      this.#state = 'draining'
      this.#advance()
    })
  }

  #advance(): void {
    const { reservationBytes, windowBytes } = this.#budget
    if (this.#backlogBytes > reservationBytes) {
      this.#onViolation(`the client ignored the HTTP/2 window size, and exceeded it by over ${reservationBytes} bytes`)
    } else if (this.#state === 'opening' || this.#state === 'open') {
      if (this.#backlogBytes > (reservationBytes - windowBytes) / 2) this.#close()
    } else if (this.#state === 'draining' && this.#backlogBytes === 0) {
      this.#state = this.#isContended() ? 'yielding' : 'closed'
      this.#termMs = 0
      this.#releaseMemory()
    }
  }

  /** A new size is enforced only once the client has acknowledged it. */
  #resize(initialWindowSize: number, onAcknowledged: () => void): void {
    if (this.#session.destroyed) return
    this.#session.settings({ initialWindowSize }, (error) => {
      if (!error) onAcknowledged()
    })
  }

  #startTerm(): void {
    this.#termMs = 0
    this.#hasBulkData = false
    this.#refusals = this.#budget.refusals
  }

  #isContended(): boolean {
    return this.#budget.refusals !== this.#refusals
  }

  #releaseMemory(): void {
    this.#release?.()
    this.#release = undefined
  }
}
