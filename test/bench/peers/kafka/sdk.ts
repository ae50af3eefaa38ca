// Measures Weir's SDK by running `weir bench` in a separate process.

import { join } from 'node:path'

import { run, tailOf } from '../../../interop/external-program.ts'
import { repoRoot } from '../../../support/paths.ts'

const TIMEOUT_MS = 120_000

export interface SdkTarget {
  /** The gRPC addresses of the brokers. */
  readonly bootstrap: readonly string[]
  /** The directory of the build whose SDK is measured, or undefined for this build. */
  readonly release: string | undefined
}

/** Returns the throughput in MB/s. The topic must exist. */
export async function benchSdk(
  what: 'produce' | 'fetch',
  { bootstrap, release }: SdkTarget,
  topic: string,
  ...options: readonly string[]
): Promise<number> {
  const ended = await run(
    process.execPath,
    [
      join(release ?? repoRoot, 'dist/src/cli/main.js'),
      'bench',
      what,
      '--bootstrap',
      bootstrap.join(),
      '--format',
      'json',
      '--topic',
      topic,
      ...options
    ],
    { timeoutMs: TIMEOUT_MS }
  )
  if (ended.code !== 0) throw new Error(`weir bench ${what}: exit code ${ended.code}\n${tailOf(ended)}`)
  return (JSON.parse(ended.out) as { readonly mbPerSecond: number }).mbPerSecond
}
