// The calls with which the coordinator leads the brokers through one attempt at a round. They reject with WeirError.

import { deferred, forEachYielding, noop } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { coordinatorTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type {
  BackupProblem,
  CopyCut,
  CopyReport,
  CutBackupResponse,
  TopicToBackUp,
  UploadBackupRequest,
  UploadBackupResponse
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { ROUND_MAX_MS, uploadTimeoutMs, type BackupDependencies } from './dependencies.ts'
import { HOLD_MS, stuckCommit } from './local-cut.ts'
import { problemOf } from './problems.ts'
import { assignTopic, leadersOf, type SelectedPartition } from './selection.ts'

const POLL_MS = 250
const RENEW_MS = 10_000

export class Attempt {
  /** The failures that the attempt has continued after. */
  readonly problems: BackupProblem[] = []
  /** True if the cut has every commit in all of its partitions or in none. */
  isHeld = false
  readonly #deps: BackupDependencies
  readonly #id: string
  readonly #brokers: readonly number[]
  readonly #dropped = new Set<number>()
  readonly #metadataOffset: number
  readonly #mayBePartial: boolean

  /** With `mayBePartial`, the cut continues without the brokers that fail, and without a hold on commits. */
  constructor(deps: BackupDependencies, brokers: readonly number[], metadataOffset: number, mayBePartial: boolean) {
    this.#deps = deps
    this.#id = deps.random.id()
    this.#brokers = brokers
    this.#metadataOffset = metadataOffset
    this.#mayBePartial = mayBePartial
  }

  /**
   * Fixes the end offsets, and resolves with the metadata after that. A broker that still has its leader epoch in this
   * metadata was the true leader during the cut.
   */
  async cut(): Promise<MetadataImage> {
    const isStuck = async (step: string) => (await this.#step(step)).some((one) => one.hasStuckCommit)
    const hasStuckCommit = (await isStuck('prepare')) || (await isStuck('hold'))
    // Groups and queues come first, so that they only refer to records before the ends of the topics.
    await this.#step('groups')
    await this.#step('topics')
    // The release also cuts the schemas. They come last, so that every record's schema is in the point.
    const released = await this.#step('release')
    const held = new Set(
      released.flatMap((one) => one.heldPartitions.map((index, at) => `${index}:${one.heldEpochs[at]}`))
    )
    const image = await this.#deps.currentImage()
    const coordinators = coordinatorTopic(image, TRANSACTIONS_TOPIC)?.partitions ?? []
    this.problems.unshift(...leadersOf(image).problems)
    if (hasStuckCommit) this.#tolerate(stuckCommit())
    else if (coordinators.every(({ leaderEpoch }, index) => held.has(`${index}:${leaderEpoch}`))) this.isHeld = true
    else {
      const message = `a transaction coordinator moved, or the brokers took over ${HOLD_MS} ms to respond`
      this.#tolerate(weirError('NOT_COORDINATOR', message))
    }
    return image
  }

  /** Asks the leaders of mirrored partitions for their transactions: from the offsets `from`, or since the last call. */
  async reportCopies(partitions: readonly SelectedPartition[], from?: readonly number[]): Promise<CopyReport[]> {
    const found: CopyReport[] = []
    const byLeader = groupByKey([...partitions.keys()], (at) => partitions[at]!.leader)
    const calls = Array.from(byLeader, async ([id, led]) => {
      if (id < 0 || this.#dropped.has(id))
        throw weirError('LEADER_NOT_AVAILABLE', 'one of its partitions is unavailable')
      const keys = led.map((at) => partitions[at]!.key)
      const { reports } = await this.#call(id, from ? 'watch' : 'poll', keys, from && led.map((at) => from[at]!))
      for (const [index, at] of led.entries()) found[at] = reports[index]!
    })
    await Promise.all(calls)
    return found
  }

  /** Resolves with the uploads that succeeded, keyed by broker id and in a stable order. */
  async upload(
    image: MetadataImage,
    round: Omit<UploadBackupRequest, 'attempt' | 'topics'>,
    copyCuts: ReadonlyMap<string, CopyCut>
  ): Promise<ReadonlyMap<number, UploadBackupResponse>> {
    const byLeader = new Map<number, TopicToBackUp[]>()
    await forEachYielding(this.#deps.timers, [...image.topics.values()], 1, (one) =>
      assignTopic(image, one, byLeader, copyCuts.get(one.id) ?? null)
    )
    const uploads = Array.from(byLeader, async ([id, topics]) => {
      if (this.#dropped.has(id)) return []
      try {
        const response = await this.#uploadAt(id, { ...round, attempt: this.#id, topics })
        this.problems.push(...response.problems)
        return [[id, response] as const]
      } catch (error) {
        this.problems.unshift(problemOf(error))
        return []
      }
    })
    return new Map((await Promise.all(uploads)).flat())
  }

  /** Releases what the brokers still hold. One that misses this does so after a timeout. */
  end(): void {
    for (const id of this.#brokers) this.#call(id, 'cancel').catch(noop)
  }

  /** Waits for as long as the broker confirms that it is uploading, because a slow link can take many minutes. */
  async #uploadAt(id: number, request: UploadBackupRequest): Promise<UploadBackupResponse> {
    const { brokerCalls, clock, image, timers } = this.#deps
    const timeoutMs = uploadTimeoutMs(this.#deps)
    const lost = deferred<never>()
    let confirmedMs = clock.monotonicMs()
    let polls = 0
    const check = () => {
      if (image().brokers.get(id)?.fenced !== false)
        return lost.reject(weirError('NETWORK_EXCEPTION', `broker ${id} was fenced during its upload`))
      if (clock.monotonicMs() - confirmedMs > timeoutMs)
        return lost.reject(
          weirError('REQUEST_TIMED_OUT', `broker ${id} did not confirm its upload for ${timeoutMs} ms`)
        )
      if (++polls % (RENEW_MS / POLL_MS) === 0)
        this.#call(id, 'renew').then(() => (confirmedMs = clock.monotonicMs()), noop)
      timer = timers.after(POLL_MS, check)
    }
    let timer = timers.after(POLL_MS, check)
    const caller = { principal: NODE, timeoutMs: Math.max(ROUND_MAX_MS, timeoutMs) }
    const response = brokerCalls.call(id, methods.replica.uploadBackup, request, caller)
    return await Promise.race([response, lost.promise]).finally(() => timers.cancel(timer))
  }

  async #step(step: string): Promise<CutBackupResponse[]> {
    const responses = this.#brokers.map(async (id) => {
      try {
        return this.#dropped.has(id) ? [] : [await this.#call(id, step)]
      } catch (error) {
        this.#tolerate(error)
        this.#dropped.add(id)
        return []
      }
    })
    return (await Promise.all(responses)).flat()
  }

  #tolerate(error: unknown): void {
    if (!this.#mayBePartial) throw error
    this.problems.push(problemOf(error))
  }

  #call(id: number, step: string, copies: string[] = [], fromOffsets: number[] = []): Promise<CutBackupResponse> {
    const request = {
      attempt: this.#id,
      step,
      copies,
      fromOffsets,
      metadataOffset: this.#metadataOffset,
      mayBePartial: this.#mayBePartial
    }
    return this.#deps.brokerCalls.call(id, methods.replica.cutBackup, request, { principal: NODE, timeoutMs: HOLD_MS })
  }
}
