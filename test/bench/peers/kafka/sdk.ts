// Measures Weir's SDK by running `weir bench` in a separate process.

import { run, tailOf } from '../../../interop/external-program.ts'
import { builtPath } from '../../../support/paths.ts'

const TIMEOUT_MS = 120_000

/** Returns the throughput in MB/s. `bootstrap` contains gRPC addresses. The topic must exist. */
export async function benchSdk(
  what: 'produce' | 'fetch',
  bootstrap: readonly string[],
  topic: string,
  ...options: readonly string[]
): Promise<number> {
  const ended = await run(
    process.execPath,
    [
      builtPath('src/cli/main.ts'),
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
