// Drives the fuzzers that need no cluster, because they feed a decoder in this process.

import { seededRandom, type SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import { corrupt } from './corruption.ts'
import type { ListenerReport, Outcomes } from './fuzzer.ts'

const PATCHES = ['00', '01', '7f', '80', 'ff', 'ffff', '7fff', '7fffffff', '80000000', 'ffffffff', 'ffffffff0f']
const RSS_MIB_MAX = 1_024

export const oneOf = <T>(values: readonly T[], random: SeededRandom) => values[random.below(values.length)]!

/** The result runs one conversation for each seed from `firstSeed`, until either limit is reached. A throw is a finding. */
export function inProcessFuzzer<Subject extends { readonly name: string }>(
  listener: string,
  subjects: readonly Subject[],
  converse: (subject: Subject, random: SeededRandom, conversation: string[]) => keyof Outcomes | Promise<keyof Outcomes>
) {
  return async (firstSeed: number, runs: number, seconds = Infinity): Promise<ListenerReport> => {
    const report: ListenerReport = {
      conversations: 0,
      requests: 0,
      outcomes: {},
      longestTurnMs: 0,
      peakRssMib: 0,
      findings: []
    }
    const endMs = performance.now() + 1_000 * seconds
    const initialRssMib = process.memoryUsage.rss() / 2 ** 20
    for (let seed = firstSeed; seed < firstSeed + runs && performance.now() < endMs; seed++) {
      const random = seededRandom(seed)
      const subject = oneOf(subjects, random)
      const conversation: string[] = []
      const startMs = performance.now()
      try {
        const outcome = await converse(subject, random, conversation)
        const outcomes = (report.outcomes[subject.name] ??= { accepted: 0, rejected: 0, closed: 0, unanswered: 0 })
        outcomes[outcome]++
        report.peakRssMib = Math.max(report.peakRssMib, process.memoryUsage.rss() / 2 ** 20)
        if (report.peakRssMib > initialRssMib + RSS_MIB_MAX) throw new Error(`RSS grew by more than ${RSS_MIB_MAX} MiB`)
      } catch (error) {
        const { message: cause, stack: detail = '' } = error as Error
        const known = report.findings.find((finding) => finding.cause === cause)
        const found = { property: 'internal error', listener, seed, cause, detail, conversation } as const
        if (known === undefined) report.findings.push({ ...found, count: 1 })
        else known.count++
      }
      report.conversations++
      report.requests += conversation.length
      report.longestTurnMs = Math.max(report.longestTurnMs, performance.now() - startMs)
    }
    return report
  }
}

export function mutate(bytes: Uint8Array, random: SeededRandom): Buffer {
  const corruptions = Array.from({ length: random.below(3) }, () => ({
    how: oneOf(['overwrite', 'overwrite', 'overwrite', 'insert', 'remove', 'truncate'] as const, random),
    at: random.uint32(),
    hex: oneOf(PATCHES, random)
  }))
  return corrupt(bytes, corruptions)
}
