// Describes what a forced promotion may leave out.

import { durationText } from '../../../../src/lib/base/quantities.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { compare, HALTED } from '../compare/comparison.ts'
import { mergeFindings, problem, tombstoneWarnings } from '../manager/problems.ts'
import { schemaProblem, type SchemaFindings } from '../schemas/schema-findings.ts'
import {
  groupProblems,
  groupWarnings,
  isHalted,
  lagOf,
  measure,
  sidesOf,
  syncSchemas,
  type Inquiry,
  type MeasuredTopic,
  type Measurement
} from './measurement.ts'
import { checkGroups, copyFinalGroups, hasOpenTransaction, type Readiness } from './readiness.ts'

/** Takes what the source still provides. The problems of the result describe what may be missing. */
export async function assessLoss(inquiry: Inquiry): Promise<Readiness> {
  const syncing = syncSchemas(inquiry)
  const [copies, schemas] = await Promise.all([assessCopies(inquiry, syncing), syncing])
  const { problems, warnings } = mergeFindings([copies, schemas])
  const remedy = 'to add them, run `weir schema import` before you register other versions of their subjects'
  const text = `some may be missing, so that their records cannot be decoded; ${remedy}`
  // Even after a complete comparison, a running source can add a schema, and its records are still being copied.
  return {
    ...copies,
    problems: inquiry.manager.mirror().registry ? [...problems, schemaProblem(text)] : problems,
    warnings
  }
}

async function assessCopies(inquiry: Inquiry, schemas: Promise<SchemaFindings>): Promise<Readiness> {
  const { manager } = inquiry
  const measured = await measure(inquiry)
  const problems = [...measured.problems, ...measured.topics.flatMap(lossesOf), ...splitTransactions(measured)]
  const groups = isHalted(measured) ? undefined : await copyFinalGroups(inquiry, measured)
  if (groups !== undefined && groups.fault === undefined) {
    const comparison = await compare(sidesOf(inquiry, measured, groups, schemas))
    return {
      ...measured,
      comparison,
      problems: [...problems, ...checkGroups(inquiry, groups), ...groupWarnings(groups)]
    }
  }
  const { deps, lastGroups } = manager
  const period = lastGroups ? `in the last ${durationText(deps.clock.monotonicMs() - lastGroups.atMs)}` : 'recently'
  const text = `offsets that groups committed ${period} may be missing, so consumers may receive records again`
  const earlier = lastGroups ? [...groupProblems(lastGroups.report), ...groupWarnings(lastGroups.report)] : []
  return { ...measured, comparison: HALTED, problems: [...problems, problem('groups', text), ...earlier] }
}

/** A partition that lags may lack all of a transaction's records, so none has to be open. */
function splitTransactions({ topics }: Measurement): MirrorProblem[] {
  if (topics.every((topic) => lagOf(topic) === 0)) return []
  const text = 'if producers use transactions, one may be committed in some partitions and missing from others'
  return [problem('transaction', text)]
}

function lossesOf(topic: MeasuredTopic): MirrorProblem[] {
  const { copy, name, partitions } = topic
  if (copy === undefined) return [problem('pending', 'it has not been copied at all', { topic: name })]
  // New records reuse the later offsets, so the copy does not show afterwards where the missing ones begin.
  const ends = partitions.map((one, index) => `${name}:${index} at ${one?.highWatermark ?? 'an unknown offset'}`)
  const lagging = (text: string) => problem('lag', `${text}; the copy ends in ${ends.join(', ')}`, { topic: name })
  const losses = [...tombstoneWarnings(copy)]
  if (lagOf(topic) > 0) losses.unshift(lagging(`${lagOf(topic)} offsets have not been copied`))
  if (lagOf(topic) < 0) {
    const reports = partitions.flatMap((one) => (one === undefined || one.sourceEndOffset < 0 ? [] : [one]))
    const lag = reports.reduce((sum, one) => sum + Math.max(one.sourceEndOffset - one.logEndOffset, 0), 0)
    const known = lag > 0 ? `at least ${lag} offsets have not been copied, and ` : ''
    const text = `${known}any records that the source received after the last fetch are missing`
    losses.push(lagging(text))
  }
  if (hasOpenTransaction(topic)) {
    const text = 'open transactions are aborted, although they may have committed in other partitions'
    losses.push(problem('transaction', text, { topic: name }))
  }
  return losses
}
