// Words what a pass over two schema registries has found.

import type { RegistrySummary, MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { difference, type Difference, type Effect } from '../compare/difference.ts'
import { mergeFindings, problem, type Findings } from '../manager/problems.ts'
import type { CopyRun, ImportProblem } from './registry-client.ts'

const PROBLEMS_MAX = 100

export interface SchemaFindings extends Findings {
  /** The number of versions that are the same on both sides, if they were compared. */
  readonly schemaVersions?: number | undefined
  /** What a followed registry's copy still lacks after the pass. Undefined if there was no pass, or if it failed. */
  readonly schemaDifferences?: readonly Difference[] | undefined
}

export function schemaProblem(text: string, needsAction = false): MirrorProblem {
  return problem('schemas', `schemas: ${text}`, { needsAction })
}

/** An empty subject stands for the whole registry. The bare name `schemas` is that of a failed comparison. */
export function schemaDifference(effect: Effect, subject: string, text: string): Difference {
  return difference(effect, `schemas:${subject === '' ? '*' : subject}`, `schemas: ${text}`)
}

export function hiddenDifferences(summary: RegistrySummary | undefined): Difference[] {
  const text = "the source hides some subjects; grant the mirror's user READ and DESCRIBE_CONFIGS on `subject:*` there"
  return summary?.hasHidden === true ? [schemaDifference('unknown', '', text)] : []
}

export function findingsOf({ droppedRules, result }: CopyRun): SchemaFindings {
  const { imported, problems, unchanged, warnings } = result
  const effectOf = (one: ImportProblem) => (droppedRules.has(one) ? 'expose' : 'lose')
  const first = new Map(problems.toReversed().map((one) => [`${effectOf(one)} ${one.subject}`, one]))
  return {
    schemaVersions: imported + unchanged,
    schemaDifferences: Array.from(first.values(), (one) => schemaDifference(effectOf(one), one.subject, one.message)),
    problems: listed(problems, true),
    warnings: listed(warnings, false)
  }
}

export function withFindings(first: SchemaFindings, more: Partial<SchemaFindings>): SchemaFindings {
  const { problems = [], schemaDifferences = [], warnings = [] } = more
  return {
    ...first,
    ...mergeFindings([first, { problems, warnings }]),
    schemaDifferences: [...(first.schemaDifferences ?? []), ...schemaDifferences]
  }
}

function listed(all: readonly ImportProblem[], needsAction: boolean): MirrorProblem[] {
  const texts = all.slice(0, PROBLEMS_MAX).map(({ message }) => message)
  if (all.length > PROBLEMS_MAX) texts.push(`${all.length - PROBLEMS_MAX} more are not listed`)
  return texts.map((text) => schemaProblem(text, needsAction))
}
