// The Admin RPC that backs up the metadata. The first call builds the backup file from a linearizable read, and the
// client then downloads it in pages. Only the active controller holds the file, so a failover restarts the download.

import { yieldToEventLoop } from '../../src/lib/base/async.ts'
import { weirError } from '../../src/lib/base/error-code.ts'
import { BACKUP_BYTES_MAX } from '../../src/lib/base/size-limits.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { encodeRecords, joinRecords } from '../../src/lib/metadata/codec.ts'
import { recordsOf } from '../../src/lib/metadata/image.ts'
import { withoutMirrorSecrets } from '../../src/lib/metadata/mirror-records.ts'
import type { Handler, Ports } from '../../src/lib/ports.ts'
import type { BackupQuorumRequest, BackupQuorumResponse } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import { encodeBackupFile } from '../quorum/quorum-restore.ts'
import { withAudit } from './admin-audit.ts'
import type { CancellableDelays } from './cancellable-delays.ts'
import type { Forwarder } from './forwarder.ts'

const PAGE_BYTES = 512 * 1024
/** The number of records encoded per event loop iteration, so that a large backup does not delay Raft heartbeats. */
const RECORDS_PER_TICK = 2_000
/** The maximum number of backups that are being built, and also of those that are being downloaded. */
const BACKUPS_MAX = 4
/** A backup is discarded if none of its pages has been requested for this long. */
const IDLE_MS_MAX = 60_000

export interface BackupDependencies extends Pick<Ports, 'clock' | 'metrics' | 'random' | 'timers'> {
  readonly controller: Pick<ActiveController, 'read' | 'leadership' | 'history'>
  readonly boundary: Pick<ErrorBoundary, 'spawn'>
  readonly delays: CancellableDelays
}

interface BuiltBackup extends Pick<BackupQuorumResponse, 'backupId' | 'clusterId' | 'metadataOffset' | 'createdMs'> {
  readonly file: Uint8Array
}

// A backup changes nothing, but it discloses credentials. Only its first page is logged.
const BACKUP_QUORUM = withAudit(methods.admin.backupQuorum, ({ backupId }) =>
  backupId === '' ? [{ resource: 'CLUSTER' }] : []
)

export function backupService(deps: BackupDependencies, forwarder: Forwarder): readonly Handler[] {
  const backups = new QuorumBackups(deps)
  return [forwarder.active(BACKUP_QUORUM, (request) => backups.page(request))]
}

export class QuorumBackups {
  readonly #deps: BackupDependencies
  /** The unfinished downloads by backup id, least recently used first. A new backup evicts the first one if needed. */
  readonly #downloads = new Map<string, { readonly backup: BuiltBackup; readonly expiresMs: number }>()
  #building = 0
  #isExpiring = false

  constructor(deps: BackupDependencies) {
    this.#deps = deps
  }

  async page({ backupId, position }: BackupQuorumRequest): Promise<BackupQuorumResponse> {
    const backup = backupId === '' ? await this.#build() : this.#downloads.get(backupId)?.backup
    if (backup === undefined) {
      throw weirError(
        'RESOURCE_NOT_FOUND',
        `the backup is no longer available: the active controller changed, ${BACKUPS_MAX} other backups have started, ` +
          `or the download paused for ${IDLE_MS_MAX} ms`,
        'start a new backup'
      )
    }
    const { file, ...description } = backup
    if (!(position >= 0 && position < file.length)) {
      throw weirError('INVALID_REQUEST', `position ${position} is outside the backup, which has ${file.length} bytes`)
    }
    this.#downloads.delete(backup.backupId)
    if (position + PAGE_BYTES >= file.length) this.#deps.metrics.count('weir_quorum_backups_total')
    else this.#downloads.set(backup.backupId, { backup, expiresMs: this.#deps.clock.monotonicMs() + IDLE_MS_MAX })
    if (this.#downloads.size > BACKUPS_MAX) this.#downloads.delete(this.#downloads.keys().next().value!)
    if (!this.#isExpiring) this.#deps.boundary.spawn(this.#expire())
    return { ...description, totalBytes: file.length, data: file.subarray(position, position + PAGE_BYTES) }
  }

  /** Discards abandoned downloads, until no download is left. */
  async #expire(): Promise<void> {
    const { clock, delays } = this.#deps
    this.#isExpiring = true
    while (this.#downloads.size > 0 && !delays.closed) {
      const backupId = this.#downloads.keys().next().value!
      const leftMs = this.#downloads.get(backupId)!.expiresMs - clock.monotonicMs()
      if (leftMs > 0) await delays.for(Math.ceil(leftMs))
      else this.#downloads.delete(backupId)
    }
    this.#isExpiring = false
  }

  async #build(): Promise<BuiltBackup> {
    if (this.#building >= BACKUPS_MAX) {
      throw weirError('THROTTLING_QUOTA_EXCEEDED', `${BACKUPS_MAX} backups are already being built`, 'retry later')
    }
    this.#building++
    try {
      return await this.#encode()
    } finally {
      this.#building--
    }
  }

  async #encode(): Promise<BuiltBackup> {
    const { clock, controller, random, timers } = this.#deps
    const image = await controller.read()
    const { clusterId, featureLevel, offset } = image
    if (clusterId === '') throw weirError('LEADER_NOT_AVAILABLE', 'the cluster is still being formed', 'retry')
    const header = { featureLevel, offset, term: controller.leadership.term, createdMs: Math.floor(clock.wallMs()) }
    const records = [...recordsOf(image).map(withoutMirrorSecrets), ...controller.history.records()]
    const parts: Uint8Array[] = []
    for (let at = 0; at < records.length; at += RECORDS_PER_TICK) {
      await yieldToEventLoop(timers)
      parts.push(joinRecords(encodeRecords(records.slice(at, at + RECORDS_PER_TICK))))
    }
    const file = encodeBackupFile({ ...header, records: Buffer.concat(parts) })
    if (file.length > BACKUP_BYTES_MAX) {
      throw weirError('MESSAGE_TOO_LARGE', `the backup has ${file.length} bytes, but the limit is ${BACKUP_BYTES_MAX}`)
    }
    return { backupId: random.id(), clusterId, metadataOffset: offset, createdMs: header.createdMs, file }
  }
}
