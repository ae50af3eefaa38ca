// The calls with which the coordinator leads the brokers through one attempt at a round. They reject with WeirError.

import { deferred, forEachYielding, noop } from '../../../src/base/async.ts'
import { weirError } from '../../../src/base/error-code.ts'
import { NODE } from '../../../src/base/principal.ts'
import { coordinatorTopic } from '../../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../../src/metadata/topic-name.ts'
import type {
  CutBackupResponse,
  TopicToBackUp,
  UploadBackupRequest,
  UploadBackupResponse
} from '../../../src/rpc/messages.ts'
import { methods } from '../../../src/rpc/protos.ts'
import { uploadTimeoutMs, type BackupDependencies } from './dependencies.ts'
import { HOLD_MS } from './local-cut.ts'
import { assignTopic, leadersOf } from './selection.ts'

const POLL_MS = 250

export class Attempt {
  readonly #deps: BackupDependencies
  readonly #id: string
  readonly #brokers: readonly number[]
  readonly #metadataOffset: number

  constructor(deps: BackupDependencies, brokers: readonly number[], metadataOffset: number) {
    this.#deps = deps
    this.#id = deps.random.id()
    this.#brokers = brokers
    this.#metadataOffset = metadataOffset
  }

  /**
   * Fixes the end offsets, and resolves with the metadata after that. A broker that still has its leader epoch in this
   * metadata was the true leader during the cut.
   */
  async cut(): Promise<MetadataImage> {
    await this.#step('prepare')
    await this.#step('hold')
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
    if (!coordinators.every(({ leaderEpoch }, index) => held.has(`${index}:${leaderEpoch}`)))
      throw weirError(
        'NOT_COORDINATOR',
        `a transaction coordinator moved, or the brokers took over ${HOLD_MS} ms to respond`
      )
    if (leadersOf(image).problems.length > 0) throw weirError('LEADER_NOT_AVAILABLE', 'a partition lost its leader')
    return image
  }

  async upload(
    image: MetadataImage,
    round: Omit<UploadBackupRequest, 'attempt' | 'topics'>
  ): Promise<UploadBackupResponse[]> {
    const { brokerCalls, timers } = this.#deps
    const byLeader = new Map<number, TopicToBackUp[]>()
    await forEachYielding(timers, [...image.topics.values()], 1, (topic) => assignTopic(image, topic, byLeader))
    const caller = { principal: NODE, timeoutMs: uploadTimeoutMs(this.#deps) }
    const pending = new Set(byLeader.keys())
    const uploads = Array.from(byLeader, ([id, topics]) =>
      brokerCalls
        .call(id, methods.replica.uploadBackup, { ...round, attempt: this.#id, topics }, caller)
        .finally(() => pending.delete(id))
    )
    // A broker that hangs would otherwise delay the next attempt by minutes.
    const fenced = deferred<never>()
    const check = () => {
      const id = [...pending].find((one) => this.#deps.image().brokers.get(one)?.fenced !== false)
      if (id === undefined) timer = timers.after(POLL_MS, check)
      else fenced.reject(weirError('NETWORK_EXCEPTION', `broker ${id} was fenced during its upload`))
    }
    let timer = timers.after(POLL_MS, check)
    return await Promise.race([Promise.all(uploads), fenced.promise]).finally(() => timers.cancel(timer))
  }

  /** Releases what the brokers still hold. One that misses this does so after a timeout. */
  end(): void {
    this.#step('cancel').catch(noop)
  }

  #step(step: string): Promise<CutBackupResponse[]> {
    const request = { attempt: this.#id, step, metadataOffset: this.#metadataOffset }
    const caller = { principal: NODE, timeoutMs: HOLD_MS }
    return Promise.all(
      this.#brokers.map((id) => this.#deps.brokerCalls.call(id, methods.replica.cutBackup, request, caller))
    )
  }
}
