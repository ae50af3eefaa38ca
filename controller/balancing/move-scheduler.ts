// Starts queued moves as running moves complete, and completes the moves that no ISR change will. Runs only on the active
// controller, and keeps no state of its own, so another controller continues after a failover.

import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { reassigningPartitions } from '../../src/lib/metadata/reassignment.ts'
import type { Metrics, Timer } from '../../src/lib/ports.ts'
import { awaitsCompletion, type CommandOf } from '../state/commands.ts'

/** The delay after a metadata change. The changes within this time share one scan of the queue. */
const CHANGE_DELAY_MS = 50
/** The interval between scans without metadata changes, which notice free disk space and a new concurrency limit. */
const RECHECK_MS = 1_000

export interface MoveSchedulerDependencies {
  readonly boundary: ErrorBoundary
  readonly metrics: Metrics
  image(): MetadataImage
  /** Returns the value of move.max.concurrent. */
  concurrentMax(): number
  /** Returns the brokers that have too little disk space to receive replicas. */
  fullBrokers(): readonly number[]
  submit(command: CommandOf<'startQueuedMoves' | 'completeMoves'>): void
}

export class MoveScheduler {
  readonly #deps: MoveSchedulerDependencies
  #next: { readonly timer: Timer; readonly delayMs: number } | undefined

  constructor(deps: MoveSchedulerDependencies) {
    this.#deps = deps
  }

  /** Called when this controller becomes active, and for each entry that is committed while it is active. */
  metadataChanged(topicIds: Iterable<string>): void {
    const image = this.#deps.image()
    const { size } = image.moveQueue
    this.#deps.metrics.gauge('weir_moves_queued', size)
    if (this.#next?.delayMs === CHANGE_DELAY_MS) return
    if (size > 0 || hasMoveToComplete(image, topicIds)) this.#schedule(CHANGE_DELAY_MS)
  }

  /** Called when this controller stops being active. */
  stop(): void {
    this.#deps.metrics.gauge('weir_moves_queued', 0)
    this.#cancel()
  }

  #cancel(): void {
    if (this.#next !== undefined) this.#deps.boundary.cancel(this.#next.timer)
    this.#next = undefined
  }

  #schedule(delayMs: number): void {
    const deps = this.#deps
    this.#cancel()
    const timer = deps.boundary.after(delayMs, () => {
      this.#next = undefined
      const image = deps.image()
      const mustComplete = hasMoveToComplete(image, image.topics.keys())
      if (mustComplete || image.moveQueue.size > 0) this.#schedule(RECHECK_MS)
      if (mustComplete) deps.submit({ kind: 'completeMoves' })
      if (image.moveQueue.size === 0) return
      deps.submit({ kind: 'startQueuedMoves', concurrentMax: deps.concurrentMax(), full: deps.fullBrokers() })
    })
    this.#next = { timer, delayMs }
  }
}

function hasMoveToComplete({ topics }: MetadataImage, topicIds: Iterable<string>): boolean {
  for (const id of topicIds) {
    const topic = topics.get(id)
    if (topic === undefined) continue
    if (reassigningPartitions(topic).some((index) => awaitsCompletion(topic.partitions[index]!))) return true
  }
  return false
}
