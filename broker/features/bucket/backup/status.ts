// Describes the backup. Only the coordinator knows which point is published and why rounds fail.

import { withTimeout } from '../../../../src/lib/base/async.ts'
import { weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { currentBackup, type RoundRef } from '../../../../src/lib/metadata/backup.ts'
import { staysOutOfBucket, tieredLetterTopics } from '../../../../src/lib/metadata/filtered-topics.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import { currentArchive } from '../../../../src/lib/metadata/remote.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { BackupProblem, DescribeBackupResponse } from '../../../../src/lib/rpc/messages.ts'
import { findStoppedRestores } from '../restore/restore-calls.ts'
import type { BackupCoordinator } from './coordinator.ts'
import type { BackupDependencies } from './dependencies.ts'
import { describeEarlierArchives } from './earlier-archives.ts'
import { PointImages } from './point-images.ts'
import { isExcluded } from '../excluded-topics.ts'

const READ_MS = 1_000
const NOT_COPIED = 'only what its mirror had not copied'
const EXCLUDED = 'remote.backup.enable=false'
const BYPASSED = `${EXCLUDED}, but jobs that die can reach the bucket through a tiered dead-letter topic`

export class BackupStatus {
  readonly #deps: BackupDependencies
  readonly #coordinator: () => BackupCoordinator | undefined
  readonly #images: PointImages

  constructor(deps: BackupDependencies, coordinator: () => BackupCoordinator | undefined) {
    this.#deps = deps
    this.#coordinator = coordinator
    this.#images = new PointImages(deps)
  }

  async describe(): Promise<DescribeBackupResponse> {
    const { archives, config } = this.#deps
    const stoppedRestores = await findStoppedRestores(this.#deps, this.#deps.image())
    const image = this.#deps.image()
    const coordinator = this.#coordinator()
    const archive = currentArchive(image)
    const state = currentBackup(image)
    const newest = coordinator === undefined ? state?.newest : coordinator.newest
    const summary = (point: RoundRef | undefined) => (point ? { sequence: point.sequence, timeMs: point.timeMs } : null)
    const oldest = newest && (state?.floor ?? newest)
    const newestImage = await this.#imageOf(newest)
    // The coordinator does not check the suspects by itself during a round, which can be long.
    coordinator?.checkSuspects()
    const verifier = coordinator?.maintenance.verifier
    const verified = coordinator?.findings
    const findings = [...(verifier?.findings.values() ?? [])]
    const { earlierArchives, problems } = describeEarlierArchives(this.#deps, findings, verifier?.unusedArchives)
    return {
      url: archive?.url ?? archives.url,
      archiveId: archive?.id ?? '',
      newest: summary(newest),
      oldest: summary(oldest),
      ageMs: newest && coordinator ? coordinator.ageMs : -1,
      ageMeasured: newest !== undefined && coordinator?.isAgeMeasured === true,
      intervalMs: config['remote.upload.interval.ms'],
      retentionMs: config['remote.backup.retention.ms'],
      problems: [
        ...(coordinator?.problems ?? this.#whyNotStarted(image)),
        ...(verified?.problems ?? []),
        ...problems,
        ...stoppedRestores
      ],
      earlierArchives,
      damage: verified?.damage ?? [],
      damageIncomplete: verified?.damageIncomplete ?? false,
      existenceVerifiedMs: verified?.existenceVerifiedMs,
      contentVerifiedMs: verified?.contentVerifiedMs,
      leftOut: archive ? leftOut(image, newestImage ?? image) : []
    }
  }

  /** Resolves with undefined if the bucket fails, because the status is needed most at that time. */
  async #imageOf(point: RoundRef | undefined): Promise<MetadataImage | undefined> {
    if (point === undefined) return undefined
    const timedOut = () => weirError('REQUEST_TIMED_OUT', 'timed out reading the restore point')
    try {
      return (
        this.#coordinator()?.rounds.imageOf(point) ??
        (await withTimeout(this.#deps.timers, this.#images.read(point), READ_MS, timedOut))
      )
    } catch (error) {
      if (error instanceof WeirError || error instanceof ObjectStoreError) return undefined
      throw error
    }
  }

  #whyNotStarted({ featureLevel }: MetadataImage): BackupProblem[] {
    const { faults, url } = this.#deps.archives
    if (url === '') return []
    if (featureLevel >= FEATURE_LEVELS.remoteStorage)
      return faults.map(({ message }) => ({ code: 'bucket', topic: '', message }))
    return [
      {
        code: 'feature-level',
        topic: '',
        message: `backups need feature level ${FEATURE_LEVELS.remoteStorage}; finalize the upgrade`
      }
    ]
  }
}

function leftOut(current: MetadataImage, point: MetadataImage): BackupProblem[] {
  const isBypassed = tieredLetterTopics(current).length > 0
  return [...current.topics.values()].flatMap((topic) => {
    if (topic.source?.isDone === false) return { code: 'new', topic: topic.name, message: 'still being restored' }
    if (isExcluded(point, topic)) {
      const message = isBypassed && staysOutOfBucket(current, topic) ? BYPASSED : EXCLUDED
      return { code: 'excluded', topic: topic.name, message }
    }
    if (isMirrored(point.topics.get(topic.id))) return { code: 'mirrored', topic: topic.name, message: NOT_COPIED }
    if (point.topics.has(topic.id) || topic.name === TRANSACTIONS_TOPIC) return []
    return { code: 'new', topic: topic.name, message: 'created after the newest restore point' }
  })
}
