// Downloads a backup of the cluster's metadata, page by page.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import { retry } from '../../lib/base/retry.ts'
import { BACKUP_BYTES_MAX } from '../../lib/base/size-limits.ts'
import type { BackupQuorumRequest, BackupQuorumResponse } from '../../lib/rpc/messages.ts'
import type { BackupOptions, QuorumBackup } from './cluster-types.ts'

/** A download starts over if the controller no longer has the backup, which happens after a failover. */
const ATTEMPTS_MAX = 3

type FetchPage = (request: BackupQuorumRequest) => Promise<BackupQuorumResponse>

export function downloadBackup(fetchPage: FetchPage, options: BackupOptions): Promise<QuorumBackup> {
  return retry({
    run: () => download(fetchPage, options),
    isRetriable: (error) => error instanceof WeirError && error.code === ErrorCode.RESOURCE_NOT_FOUND,
    attemptsMax: ATTEMPTS_MAX
  })
}

async function download(fetchPage: FetchPage, { onProgress }: BackupOptions): Promise<QuorumBackup> {
  let page = await fetchPage({ backupId: '', position: 0 })
  const { backupId, clusterId, createdMs, metadataOffset, totalBytes } = page
  if (totalBytes <= 0 || totalBytes > BACKUP_BYTES_MAX) {
    throw weirError('CORRUPT_MESSAGE', `the backup has ${totalBytes} bytes, expected 1 to ${BACKUP_BYTES_MAX}`)
  }
  const data = new Uint8Array(totalBytes)
  for (let position = 0; ;) {
    if (page.data.length === 0 || position + page.data.length > totalBytes) {
      throw weirError('CORRUPT_MESSAGE', `the page at ${position} of ${totalBytes} has ${page.data.length} bytes`)
    }
    data.set(page.data, position)
    position += page.data.length
    onProgress?.(position, totalBytes)
    if (position === totalBytes) return { clusterId, metadataOffset, createdMs, data }
    page = await fetchPage({ backupId, position })
  }
}
