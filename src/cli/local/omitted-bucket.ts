// Warns when a local cluster that had a bucket restarts without one.

import { existsSync, readFileSync } from 'node:fs'

import { isError } from '../../lib/base/realms.ts'
import { readEnv } from '../../lib/os/process.ts'
import type { BucketLocation } from '../parse-bucket.ts'

/** Call it before the broker's `configFile` of the previous run is overwritten. */
export function warnIfBucketOmitted(
  configFile: string,
  { bucket, onNote }: { readonly bucket?: BucketLocation | undefined; readonly onNote?: (text: string) => void }
): void {
  if (bucket !== undefined || readEnv()['WEIR_REMOTE_STORAGE_URL'] !== undefined) return
  const url = previousUrl(configFile)
  if (typeof url !== 'string') return
  onNote?.(
    `warning: this cluster last ran with --bucket ${url}; without it, backups stop and tiered records cannot be read`
  )
}

function previousUrl(configFile: string): unknown {
  if (!existsSync(configFile)) return undefined
  try {
    return (JSON.parse(readFileSync(configFile, 'utf8')) as Record<string, unknown>)['remote.storage.url']
  } catch (error) {
    // The file is about to be replaced, so a damaged one must not prevent the start.
    if (!isError(error, SyntaxError)) throw error
    return undefined
  }
}
