// The one comparison of a mirror's two clusters, which serves the dry run, the status, verification and promotion.

import { withTimeout } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { compareAccess } from './access.ts'
import { difference, type CompareArea, type Difference, type Sides } from './difference.ts'
import { compareGroups } from './groups.ts'
import { compareQueues } from './queues.ts'
import { compareSchemas } from './schemas.ts'

/** Keyed by the prefix of their differences' names. */
const AREAS: Readonly<Record<string, CompareArea>> = {
  access: compareAccess,
  group: compareGroups,
  queue: compareQueues,
  schemas: compareSchemas
}

const LISTED_MAX = 1_000

export interface Comparison {
  readonly differences: readonly Difference[]
  /** The areas that could not be compared this time. Their effect is `unknown`. */
  readonly failures: readonly Difference[]
}

export const NOT_COMPARED: Comparison = { differences: [], failures: [] }

/** Stands in for the comparison while the source is not read. */
export const HALTED: Comparison = {
  differences: [],
  failures: [
    difference('unknown', 'source', 'groups, queues, access and schemas could not be compared with the source')
  ]
}

export async function compare(sides: Sides): Promise<Comparison> {
  const { clock, timers } = sides.deps
  const late = () => weirError('REQUEST_TIMED_OUT', 'a cluster is unreachable, or needs a longer --timeout')
  const waitMs = Math.max(sides.deadlineMs - clock.monotonicMs(), 0)
  const results = await Promise.all(
    Object.entries(AREAS).map(async ([area, compareArea]) => {
      return { area, result: await resultOf(withTimeout(timers, compareArea(sides), waitMs, late)) }
    })
  )
  return {
    differences: results.flatMap(({ result }) => (result.ok ? result.value : [])),
    failures: results.flatMap(({ area, result }) => (result.ok ? [] : [failure(area, result.fault.message)]))
  }
}

/** Returns what a response shows. The differences that refuse a promotion come first. */
export function listDifferences({ differences, failures }: Comparison): readonly Difference[] {
  return limited([...failures, ...differences].sort((a, b) => Number(b.needsAction) - Number(a.needsAction)))
}

/** Separates the `objections` to a promotion from the differences that would remain after it. */
export function judge(
  { differences, failures }: Comparison,
  isAccepted: (name: string) => boolean
): Readonly<Record<'objections' | 'remaining', readonly Difference[]>> {
  const objections = new Set(
    [...differences.filter(({ needsAction }) => needsAction), ...failures].filter(({ name }) => !isAccepted(name))
  )
  const remaining = [...failures, ...differences].filter((one) => !objections.has(one))
  return {
    objections: limited([...objections]),
    remaining: limited(remaining).map((one) => ({ ...one, needsAction: false }))
  }
}

function limited(all: readonly Difference[]): readonly Difference[] {
  const omitted = all.length - LISTED_MAX
  if (omitted <= 0) return all
  return [...all.slice(0, LISTED_MAX), difference('unknown', 'more', `${omitted} more differences are not listed`)]
}

function failure(area: string, reason: string): Difference {
  return difference('unknown', area, `the ${area} comparison did not finish: ${reason}`)
}
