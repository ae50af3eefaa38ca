// The problems and warnings that a mirror reports to its operator.

import { ErrorCode, type Fault } from '../../../../src/lib/base/error-code.ts'
import { printable } from '../../../../src/lib/base/printable.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { isUnchecked } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'

const MESSAGE_CHARS_MAX = 1_500

const DENIED: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED
])
const PERMANENT: ReadonlySet<number> = new Set([
  ...DENIED,
  ErrorCode.SASL_AUTHENTICATION_FAILED,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INCONSISTENT_CLUSTER_ID,
  ErrorCode.INVALID_CONFIG,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.POLICY_VIOLATION
])

export interface Findings {
  /** Each of these keeps the mirror from catching up. */
  readonly problems: readonly MirrorProblem[]
  readonly warnings: readonly MirrorProblem[]
}

export const NO_FINDINGS: Findings = { problems: [], warnings: [] }

type Details = Partial<Pick<MirrorProblem, 'topic' | 'group' | 'needsAction'>>

/** Prefixes `text`, which may come from the source, with the name of the topic or group. */
export function problem(code: string, text: string, details: Details = {}): MirrorProblem {
  const { group = '', needsAction = false, topic = '' } = details
  const subject = topic === '' ? (group === '' ? '' : `group ${group}: `) : `topic ${topic}: `
  return { code, message: printable((subject + text).slice(0, MESSAGE_CHARS_MAX)), topic, group, needsAction }
}

export function problemOf(code: string, error: Fault, topic = ''): MirrorProblem {
  const text = error.hint === undefined || error.hint === 'retry' ? error.message : `${error.message}; ${error.hint}`
  return problem(DENIED.has(error.code) ? 'denied' : code, text, { topic, needsAction: PERMANENT.has(error.code) })
}

/** Describes what a forced promotion leaves unchecked. The marks outlast the promotion. */
export function tombstoneWarnings({ mirror, name }: TopicImage): MirrorProblem[] {
  const text = 'it has not passed the check for missed tombstones, so it may have keys that the source has deleted'
  return mirror?.purgeMarks?.some(isUnchecked) ? [problem('purged', text, { topic: name })] : []
}

export function distinct(problems: readonly MirrorProblem[]): MirrorProblem[] {
  return [...new Map(problems.map((one) => [one.message, one])).values()]
}

export function mergeFindings(all: readonly Findings[]): Findings {
  return { problems: all.flatMap(({ problems }) => problems), warnings: all.flatMap(({ warnings }) => warnings) }
}
