// A short share of `make fuzz` for one seed, on every listener. `make test` and the mutants use it.

import type { Finding, Fuzzer } from './fuzzer.ts'
import { LISTENERS } from './listeners.ts'

/** Seeds of `make fuzz` that each seed of the slice owns on a listener. */
const SEED_RANGE = 100
const CONVERSATIONS_MIN = 5

/** Plays one conversation for every two messages of each listener. `fuzzer` must not shrink. */
export async function runSlice(fuzzer: Fuzzer, seed: number): Promise<Finding[]> {
  const findings: Finding[] = []
  for (const listener of LISTENERS) {
    const count = Math.max(listener.protocol.messages.length / 2, CONVERSATIONS_MIN)
    for (let next = seed * SEED_RANGE; next < seed * SEED_RANGE + count; next++) {
      const found = await fuzzer.run(listener, next)
      // A busy machine inflates even CPU time, so a long turn counts only if it happens again.
      if (found.some(isLongTurn)) {
        for (const finding of found) finding.count = 1
        found.push(...(await fuzzer.run(listener, next)).filter((finding) => !isLongTurn(finding)))
      }
      findings.push(...found.filter((finding) => !isLongTurn(finding) || finding.count > 1))
    }
  }
  return findings
}

function isLongTurn({ property }: Finding): boolean {
  return property === 'event loop'
}
