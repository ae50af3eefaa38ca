// Handles the calls of the backup coordinator. A broker takes part in one attempt at a time.

import { forEachYielding, sleep } from '../../../src/base/async.ts'
import { valueOf, weirError } from '../../../src/base/error-code.ts'
import { EMPTY_IMAGE } from '../../../src/metadata/image.ts'
import { TRANSACTIONS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import type {
  CutBackupRequest,
  CutBackupResponse,
  UploadBackupRequest,
  UploadBackupResponse
} from '../../../src/rpc/messages.ts'
import type { Partition } from '../../replica/partition.ts'
import type { CommitHold } from '../../transaction/commit-gate.ts'
import type { TransactionCoordinator } from '../../transaction/transaction-coordinator.ts'
import { checkHasBucket, uploadTimeoutMs } from './dependencies.ts'
import { LocalCut } from './local-cut.ts'
import { CATCHING_UP } from './problems.ts'
import { Uploader, type UploaderDependencies } from './uploader.ts'

const METADATA_WAIT_MS = 2_000
const POLL_MS = 10

export interface ParticipantDependencies extends UploaderDependencies {
  /** The last metadata offset that the replicas have applied. */
  readonly publishedOffset: () => number
  readonly partitions: () => Iterable<Partition>
  readonly transactions: Pick<TransactionCoordinator, 'drainCommits' | 'holdCommits'>
}

export class BackupParticipant {
  readonly #deps: ParticipantDependencies
  readonly #uploader: Uploader
  #cut: LocalCut | undefined
  #beforeCut = EMPTY_IMAGE
  /** Rounds follow each other closely while uploads fail or lag, so keeping segments for them would stop retention. */
  #isBehind = false
  #isClosed = false

  constructor(deps: ParticipantDependencies) {
    this.#deps = deps
    this.#uploader = new Uploader(deps)
  }

  async step({ attempt, metadataOffset, step }: CutBackupRequest): Promise<CutBackupResponse> {
    let held: readonly CommitHold[] = []
    if (step === 'prepare') await this.#prepare(attempt, metadataOffset)
    else if (step === 'hold') await this.#cutOf(attempt).hold(valueOf(this.#deps.transactions.holdCommits()))
    else if (step === 'groups' || step === 'topics') this.#cutOf(attempt).noteEnds(step)
    else if (step === 'release') {
      this.#cutOf(attempt).noteEnds('schemas')
      held = this.#cutOf(attempt).release()
    } else if (step !== 'cancel') throw weirError('INVALID_REQUEST', 'unknown step of a backup round')
    else if (this.#cut?.attempt === attempt) this.#cut.close()
    return { heldPartitions: held.map((one) => one.partition), heldEpochs: held.map((one) => one.leaderEpoch) }
  }

  async upload(request: UploadBackupRequest): Promise<UploadBackupResponse> {
    const cut = this.#cutOf(request.attempt)
    try {
      const response = await this.#uploader.upload(cut, request, this.#beforeCut)
      this.#isBehind = response.problems.some(({ code }) => code === CATCHING_UP)
      return response
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      throw weirError('KAFKA_STORAGE_ERROR', `broker ${this.#deps.brokerId} ${error.message}`)
    } finally {
      cut.close()
    }
  }

  close(): void {
    this.#isClosed = true
    this.#cut?.close()
  }

  async #prepare(attempt: string, metadataOffset: number): Promise<void> {
    const { brokerId, partitions, publishedOffset, timers } = this.#deps
    if (this.#isClosed) throw weirError('NETWORK_EXCEPTION', `broker ${brokerId} is shutting down`)
    checkHasBucket(this.#deps)
    this.#cut?.close()
    const cut = (this.#cut = new LocalCut(timers, attempt, uploadTimeoutMs(this.#deps)))
    const keepsSegments = !this.#isBehind
    this.#isBehind = true
    for (let waitedMs = 0; publishedOffset() < metadataOffset && !cut.isClosed; waitedMs += POLL_MS) {
      if (waitedMs >= METADATA_WAIT_MS)
        throw weirError(
          'REQUEST_TIMED_OUT',
          `broker ${brokerId} did not apply the metadata within ${METADATA_WAIT_MS} ms`
        )
      await sleep(timers, POLL_MS)
    }
    this.#beforeCut = this.#deps.image()
    // A commit that is stuck must fail the round now, before a hold makes all other commits wait for it.
    await cut.awaitCommits(valueOf(this.#deps.transactions.drainCommits()))
    await forEachYielding(timers, [...partitions()], 1, (partition) => {
      if (partition.topic !== TRANSACTIONS_TOPIC) cut.add(partition, keepsSegments)
    })
  }

  #cutOf(attempt: string): LocalCut {
    if (this.#cut?.attempt === attempt && !this.#cut.isClosed) return this.#cut
    throw weirError('INVALID_REQUEST', `broker ${this.#deps.brokerId} is not part of this backup round`)
  }
}
