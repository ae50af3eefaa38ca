// Tests this broker's access to its bucket on request. Concurrent requests share one test.

import { probeBucket } from '../../../src/lib/archive/bucket-probe.ts'
import { probePrefix } from '../../../src/lib/archive/keys.ts'
import { withTimeout } from '../../../src/lib/base/async.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { currentArchive } from '../../../src/lib/metadata/remote.ts'
import { ObjectStoreError, type Ports } from '../../../src/lib/ports.ts'
import type { ProbeBucketResponse } from '../../../src/lib/rpc/messages.ts'
import type { Archives } from './archives.ts'

const TIMEOUT_MS = 5_000

export function bucketProber(
  ports: Pick<Ports, 'clock' | 'random' | 'timers'>,
  archives: Archives,
  image: () => MetadataImage
): () => Promise<ProbeBucketResponse> {
  const { url } = archives
  const findError = async () => {
    const bucket = archives.own
    const archive = currentArchive(image())
    if (bucket === undefined) return ''
    if (archive === undefined) return bucket.fault?.message ?? `the cluster has not created its archive in ${url} yet`
    await archives.verify(archive.id)
    const steps = await probeBucket(ports, bucket, probePrefix(archive.id))
    return steps.flatMap(({ fault }) => fault?.message ?? []).join('; ')
  }
  const timeout = () => new ObjectStoreError('timeout', `${url} did not respond within ${TIMEOUT_MS} ms`)
  let running: Promise<string> | undefined
  return async () => {
    running ??= findError().finally(() => (running = undefined))
    try {
      const error = await withTimeout(ports.timers, running, TIMEOUT_MS, timeout)
      return { url, error, versioned: archives.own?.isVersioned === true }
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      return { url, error: error.message, versioned: false }
    }
  }
}
