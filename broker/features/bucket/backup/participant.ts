// Handles the calls of the backup coordinator. A broker takes part in one attempt at a time.

import { forEachYielding, sleep } from '../../../../src/lib/base/async.ts'
import { valueOf, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type {
  CopyReport,
  CutBackupRequest,
  CutBackupResponse,
  UploadBackupRequest,
  UploadBackupResponse
} from '../../../../src/lib/rpc/messages.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { CommitHold } from '../../../transaction/commit-gate.ts'
import type { TransactionCoordinator } from '../../../transaction/transaction-coordinator.ts'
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
  /** The cut whose upload is running. It is closed while the last packs are being stored. */
  #uploading: LocalCut | undefined
  /** Rounds follow each other closely while uploads fail or lag, so keeping segments for them would stop retention. */
  #isBehind = false
  #isClosed = false

  constructor(deps: ParticipantDependencies) {
    this.#deps = deps
    this.#uploader = new Uploader(deps)
  }

  async step({
    attempt,
    copies,
    fromOffsets,
    mayBePartial,
    metadataOffset,
    step
  }: CutBackupRequest): Promise<CutBackupResponse> {
    let held: readonly CommitHold[] = []
    let reports: readonly CopyReport[] = []
    let hasStuckCommit = false
    const onStuck = (error: unknown) => {
      if (!mayBePartial || !(error instanceof WeirError)) throw error
      hasStuckCommit = true
    }
    if (step === 'prepare') await this.#prepare(attempt, metadataOffset, onStuck)
    else if (step === 'hold') await this.#hold(this.#cutOf(attempt)).catch(onStuck)
    else if (step === 'watch')
      reports = copies.map((key, at) =>
        this.#cutOf(attempt)
          .transactionsOf(key)
          .watch(fromOffsets[at] ?? 0)
      )
    else if (step === 'poll') reports = copies.map((key) => this.#cutOf(attempt).transactionsOf(key).poll())
    else if (step === 'renew') {
      if (this.#uploading?.attempt !== attempt) throw weirError('INVALID_REQUEST', 'the upload is not running')
      this.#uploading.renew(uploadTimeoutMs(this.#deps))
    } else if (step === 'groups' || step === 'topics') this.#cutOf(attempt).noteEnds(step)
    else if (step === 'release') {
      this.#cutOf(attempt).noteEnds('schemas')
      held = this.#cutOf(attempt).release()
    } else if (step !== 'cancel') throw weirError('INVALID_REQUEST', 'unknown step of a backup round')
    else if (this.#cut?.attempt === attempt) this.#cut.close()
    return {
      hasStuckCommit,
      reports,
      heldPartitions: held.map((one) => one.partition),
      heldEpochs: held.map((one) => one.leaderEpoch)
    }
  }

  async upload(request: UploadBackupRequest): Promise<UploadBackupResponse> {
    const cut = (this.#uploading = this.#cutOf(request.attempt))
    cut.unwatch()
    try {
      const response = await this.#uploader.upload(cut, request, this.#beforeCut)
      this.#isBehind = response.problems.some(({ code }) => code === CATCHING_UP)
      return response
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      throw weirError('KAFKA_STORAGE_ERROR', `broker ${this.#deps.brokerId} ${error.message}`)
    } finally {
      if (this.#uploading === cut) this.#uploading = undefined
      cut.close()
    }
  }

  close(): void {
    this.#isClosed = true
    this.#cut?.close()
  }

  async #prepare(attempt: string, metadataOffset: number, onStuck: (error: unknown) => void): Promise<void> {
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
    // A commit that is stuck must be noticed now, before a hold makes all other commits wait for it.
    await this.#drain(cut).catch(onStuck)
    await forEachYielding(timers, [...partitions()], 1, (partition) => cut.add(partition, keepsSegments))
  }

  async #drain(cut: LocalCut): Promise<void> {
    await cut.awaitCommits(valueOf(this.#deps.transactions.drainCommits()))
  }

  async #hold(cut: LocalCut): Promise<void> {
    // The hold waits for every commit that was decided before these ends, so the point has all of them.
    cut.noteEnds('transactions')
    await cut.hold(valueOf(this.#deps.transactions.holdCommits()))
  }

  #cutOf(attempt: string): LocalCut {
    if (this.#cut?.attempt === attempt && !this.#cut.isClosed) return this.#cut
    throw weirError('INVALID_REQUEST', `broker ${this.#deps.brokerId} is not part of this backup round`)
  }
}
