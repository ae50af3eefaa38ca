// Follows the verification of a restore point, which runs on a broker and can take hours.

import { bucketUrlFault } from '../../lib/base/bucket-url.ts'
import { throwIf, weirError } from '../../lib/base/error-code.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { callBroker } from './admin-caller.ts'
import type { BackupVerification, VerifyBackupOptions } from './bucket-types.ts'
import { attempts, durationOption } from './polling.ts'

export async function verifyBackup(cluster: ClusterClient, options: VerifyBackupOptions): Promise<BackupVerification> {
  const { archiveId = '', atMs, depth = 'existence', from, topics = [] } = options
  if (from !== undefined) throwIf(bucketUrlFault(from))
  const timeoutMs = durationOption(cluster, 'timeoutMs', options.timeoutMs)
  const request = { url: from ?? '', archiveId, atMs, topics, depth }
  let jobId = ''
  for await (const _ of attempts(cluster, timeoutMs)) {
    const response = await callBroker(cluster, methods.backups.verifyBackup, { ...request, jobId })
    const { bytes, damage, earlierPoint, objects, omittedDamage, point } = response
    jobId = response.jobId
    options.onProgress?.({ objects, bytes })
    if (!response.done) continue
    return {
      intact: damage.length === 0,
      archiveId: response.archiveId,
      point: point!,
      depth,
      objects,
      bytes,
      damage,
      omittedDamage,
      warnings: response.warnings,
      ...(earlierPoint && { earlierPoint })
    }
  }
  throw weirError('REQUEST_TIMED_OUT', `the verification did not finish within ${timeoutMs} ms`, 'increase timeoutMs')
}
