// What `produce` says at its end: what arrived and, when it stopped early, which lines did not and how to go on.

import { WeirError } from '../../base/error-code.ts'
import { UsageError } from '../parse.ts'
import type { CommandRun, ExitCode } from '../command-run.ts'
import { bytesText } from '../output/progress-bar.ts'
import type { RecordSender, SendSummary } from './record-sender.ts'
import { table } from '../output/table.ts'
import type { TopicRules } from './topic-rules.ts'

const RANGES_SHOWN = 5

type Summary = SendSummary & { readonly ms: number }
type Range = readonly [first: number, last: number]

export function summaryText(topic: string, summary: Summary): string {
  const rows = Object.entries(summary.partitions).map(([partition, { baseOffset, lastOffset, records }]) => [
    Number(partition),
    baseOffset < 0 ? undefined : baseOffset,
    lastOffset < 0 ? undefined : lastOffset,
    records
  ])
  return (
    `${summary.records} records (${bytesText(summary.bytes)}) to ${topic} in ${summary.ms} ms\n` +
    (rows.length === 0 ? '' : table(['partition', 'first offset', 'last offset', 'records'], rows))
  )
}

export interface Stop {
  /** What is wrong with the input; undefined when only records have failed. */
  readonly wrong: unknown
  readonly sender: RecordSender
  readonly summary: Summary
  readonly rules: TopicRules
  /** What the numbers of lines count. */
  readonly noun: 'line' | 'record'
}

export async function reportStop(run: CommandRun, stop: Stop): Promise<ExitCode> {
  const { noun, rules, sender, summary } = stop
  const { failures } = sender
  const failedLines = rangesOf(failures.map(({ line }) => line))
  const last = failedLines.at(-1)
  // One run of lines at the end can simply be sent again. Otherwise others behind the first one have arrived.
  const isTail = failedLines.length === 1 && last![1] === sender.lastLine
  const skipLines = isTail ? failedLines[0]![0] - 1 : sender.lastLine
  const [first] = failures
  const code = await run.fail(first === undefined ? stop.wrong : named(first.error, `${noun} ${first.line}`, rules), {
    ...summary,
    skipLines,
    ...(failedLines.length === 0 ? {} : { failedLines })
  })
  if (failedLines.length === 0 || isTail) {
    run.note(
      `  ${summary.records} records before it are in ${rules.topic}` +
        (skipLines === 0 ? '' : `: to go on, repeat with --skip-lines ${skipLines}`)
    )
  } else {
    run.note(
      `  up to ${noun} ${sender.lastLine} all are in ${rules.topic} but ${rangesText(noun, failedLines)}: ` +
        `to go on behind them, repeat with --skip-lines ${skipLines}`
    )
  }
  if (first !== undefined && code === 3) run.note('  records without an answer may have arrived all the same')
  return code
}

/** Puts the line into the message. A broker speaks of the batch that the record was sent in. */
function named(error: unknown, line: string, { maxMessageBytes, topic }: TopicRules): unknown {
  if (error instanceof UsageError) return new UsageError(`${line}: ${error.message}`, error.hint)
  if (!(error instanceof WeirError)) return error
  const { hint, message } =
    error.name !== 'MESSAGE_TOO_LARGE'
      ? error
      : {
          message: `the record is too large for topic ${topic}: max.message.bytes is ${maxMessageBytes}`,
          hint: `\`weir topic alter ${topic} --set max.message.bytes=N\` raises it`
        }
  return new WeirError(
    { code: error.code, message: `${line}: ${message}`, ...(hint === undefined ? {} : { hint }) },
    error
  )
}

/** Ascending numbers as ranges. */
function rangesOf(numbers: readonly number[]): readonly Range[] {
  const ranges: [number, number][] = []
  for (const number of numbers) {
    const last = ranges.at(-1)
    if (last !== undefined && number <= last[1] + 1) last[1] = number
    else ranges.push([number, number])
  }
  return ranges
}

function rangesText(noun: string, ranges: readonly Range[]): string {
  const shown = ranges
    .slice(0, RANGES_SHOWN)
    .map(([from, to]) => (from === to ? `${from}` : `${from}-${to}`))
    .join(', ')
  const more = ranges.length > RANGES_SHOWN ? ` and ${ranges.length - RANGES_SHOWN} more ranges` : ''
  return `${noun}${ranges.length === 1 && ranges[0]![0] === ranges[0]![1] ? '' : 's'} ${shown}${more}`
}
