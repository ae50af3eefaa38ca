// What the components of the backup need from the broker, and the helpers that they share.

import type { Walk } from '../../../../src/lib/archive/walk.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { BrokerConfig } from '../../../../src/lib/config/keys.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import { ObjectStoreError, type Ports } from '../../../../src/lib/ports.ts'
import type { CommitBackupRequest } from '../../../../src/lib/rpc/messages.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import type { Archives, WritableArchive } from '../archives.ts'

/** A round reads logs for at most this long and then saves its progress, which limits what a failure wastes. */
export const UPLOAD_MS = 30_000
/** The limit for an upload that makes progress. It allows for the last packs of a round on a very slow link. */
export const ROUND_MAX_MS = 3_600_000

export interface Suspects {
  /** The suspects that are not in the metadata. A pass deletes those that it has checked. */
  readonly keys: Set<string>
  /** Has the next pass read an object, or walk the point of a marker. Returns false if too many are waiting. */
  report(key: string): boolean
  /** Has the next pass read the objects that are known to be damaged, because they may have been put back. */
  recheckKnown(): void
}

/** See `SourceSampler`. */
export interface SourceSamples {
  /** The offset is -1 for a copy whose original no longer exists. */
  sample(): Promise<readonly number[]>
  confirm(): Promise<void>
  close(): void
}

export interface BackupDependencies
  extends Pick<Ports, 'clock' | 'timers' | 'random' | 'logger' | 'metrics' | 'onInternalError'> {
  readonly brokerId: number
  readonly config: BrokerConfig
  readonly archives: Archives
  readonly suspects: Suspects
  readonly brokerCalls: BrokerCalls
  readonly image: () => MetadataImage
  /** Resolves with metadata that has every change that was committed before the call. Rejects with WeirError. */
  readonly currentImage: () => Promise<MetadataImage>
  readonly commit: (
    round: Omit<CommitBackupRequest, 'brokerId' | 'brokerEpoch' | 'keys'>,
    keys?: readonly string[]
  ) => Promise<unknown>
  /** Limits the memory of all verifications of this broker. */
  readonly downloads: NonNullable<Walk['downloads']>
  readonly sampleSource: (image: MetadataImage, mirror: MirrorImage, copies: readonly TopicImage[]) => SourceSamples
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>
}

/** How long the coordinator and an uploading broker wait for each other, unless they renew the attempt. */
export function uploadTimeoutMs({ config }: BackupDependencies): number {
  return 2 * UPLOAD_MS + 5 * config['remote.storage.timeout.ms']
}

export function checkHasBucket({ archives, brokerId }: BackupDependencies): void {
  if (archives.url === '') throw weirError('INVALID_CONFIG', `remote.storage.url is not set on broker ${brokerId}`)
}

/** Rejects with WeirError or ObjectStoreError unless this broker may write to the archive. */
export async function openArchive(deps: BackupDependencies, id: string): Promise<WritableArchive> {
  const { archives } = deps
  checkHasBucket(deps)
  if (archives.writable === undefined) await archives.verify(id)
  if (archives.writable?.id === id) return archives.writable
  throw weirError('INVALID_UPDATE_VERSION', 'the archive is no longer current')
}

/** Resolves with undefined if `read` keeps finding a missing or corrupt object although the archive can be read. */
export async function unlessLost<T>(
  deps: BackupDependencies,
  archiveId: string,
  read: () => Promise<T>
): Promise<T | undefined> {
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof ObjectStoreError) || (error.code !== 'missing' && error.code !== 'corrupt')) throw error
      await deps.archives.verify(archiveId)
      if (!isRetry) continue
      deps.logger.warn('a backup object is lost, uploading the records again', { reason: error.message })
      return undefined
    }
  }
}
