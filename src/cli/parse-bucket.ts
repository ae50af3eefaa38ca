// Parses the options that name a bucket.

import { bucketUrlFault } from '../lib/base/bucket-url.ts'
import { REMOTE_KEYS } from '../lib/config/remote-keys.ts'
import { urlOfDirectory } from '../lib/os/file-url.ts'
import { parseDirectory, UsageError } from './parse.ts'

/** Accepts a URL or the path of a directory. Call it from the action, because Commander quotes an invalid value. */
export function parseBucketUrl(text: string): string {
  // A single letter before the colon is a drive.
  const url = /^\w{2,}:/.test(text) ? text : urlOfDirectory(parseDirectory(text))
  const fault = bucketUrlFault(url)
  if (fault !== undefined) throw new UsageError(fault.message)
  return url.replace(/\/$/, '')
}

export interface BucketOptions {
  readonly bucket?: string
  readonly endpoint?: string
}

export interface BucketLocation {
  readonly url: string
  readonly endpoint?: string | undefined
}

export function parseBucket({ bucket, endpoint }: BucketOptions): BucketLocation | undefined {
  const { expected, form } = REMOTE_KEYS['remote.storage.endpoint']
  if (endpoint !== undefined) {
    if (bucket?.startsWith('s3:') !== true) throw new UsageError('--endpoint requires --bucket s3://BUCKET/PREFIX')
    // An empty value, as from an unset variable, would select AWS.
    if (endpoint === '' || !form.test(endpoint)) throw new UsageError('invalid --endpoint', `expected ${expected}`)
  }
  return bucket === undefined ? undefined : { url: parseBucketUrl(bucket), endpoint }
}
