// `weir consume`: the records of topics to stdout, as text or as JSON Lines.

import type { Command } from 'commander'

import { weirError, type WeirError } from '../../base/error-code.ts'
import type { WeirConsumer } from '../../client/consumer/consumer.ts'
import type { ConsumedRecord, Consumer, GroupConsumer, Position } from '../../client/types.ts'
import { integer, oneOf, parseEndPosition, parsePosition, unescaped } from '../parse.ts'
import { OutputBuffer } from '../records/output-buffer.ts'
import { parsePrintFormat, type PrintRecord } from '../records/print-format.ts'
import { selectRecords, type Selection } from '../records/record-selection.ts'
import { printJson } from '../records/record-json.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'

const POLL_MS = 200
const DEFAULT_PRINT = '%p:%o\\t%k\\t%v'
const DEFAULT_PRINT_OF_SEVERAL = `%t:${DEFAULT_PRINT}`
const ISOLATIONS = ['read_committed', 'read_uncommitted'] as const

interface Options {
  readonly regex?: boolean
  readonly partition?: number
  readonly from?: Position
  readonly until?: Position
  readonly max?: number
  readonly group?: string
  readonly isolation: (typeof ISOLATIONS)[number]
  readonly print?: PrintRecord
  readonly nullMarker: string
  readonly recordSeparator: string
}

export function addConsume(program: Command, cli: CommandLine): void {
  program
    .command('consume')
    .argument('<topic...>')
    .description('records of topics; goes on until --until, --max or SIGINT')
    .option('-r, --regex', 'each <topic> is a regular expression for whole names, of the topics that exist now')
    .option('-p, --partition <p>', 'this one only', option(integer(0, 2 ** 31 - 1)))
    .option(
      '--from <position>',
      'start, end, OFFSET, @TIME, or -N for N records before the end of each partition ' +
        '(default: start with --until, else end)',
      option(parsePosition)
    )
    .option('--until <position>', 'end (as of now), OFFSET or @TIME, exclusive', option(parseEndPosition))
    .option('--max <n>', 'stop after so many records', option(integer(1, Number.MAX_SAFE_INTEGER)))
    .option(
      '--group <group>',
      'share the partitions with the other members of this consumer group, and commit what is ' +
        'printed; --from counts where the group has committed nothing (default: start)'
    )
    .option(
      '--isolation <level>',
      `${ISOLATIONS.join(' or ')}: also what open and aborted transactions wrote`,
      option((text) => oneOf(ISOLATIONS, text)),
      'read_committed'
    )
    .option(
      '--print <format>',
      `text form of a record: %t topic, %p partition, %o offset, %T timestamp, %k key, ` +
        `%v value, %h headers, %%; \\n \\t \\0 (default: ${DEFAULT_PRINT}, of several topics with %t: before it)`,
      option(parsePrintFormat)
    )
    .option('--null-marker <text>', 'text form of a key or value that is null', 'null')
    .option('-D, --record-separator <text>', 'what follows each record in its text form', '\\n')
    .action(cli.action(consume))
}

async function consume(run: CommandRun, topics: readonly string[], options: Options): Promise<void> {
  const weir = await run.connect()
  const selection = await selectRecords(weir, topics, options, (text) => {
    run.note(text)
  })
  const onCommitError = ({ message }: WeirError) => {
    run.note(`failed to commit offsets: ${message}`)
  }
  // A member that is already at work outlasts an outage.
  const onCoordinatorTimeout = (error: WeirError, { hasJoined }: { readonly hasJoined: boolean }) => {
    if (!hasJoined) throw error
    run.note(`warning: ${error.message}; still trying`)
  }
  const consumer = weir.consumer({
    ...selection.consumer,
    isolation: options.isolation,
    ...(options.group === undefined ? {} : { onCommitError, onCoordinatorTimeout })
  })
  const stop = new AbortController()
  const forget = run.io.onInterrupt(() => {
    stop.abort()
    // A member of a group commits first. Its next poll is short.
    if (options.group === undefined) void consumer.close()
  })
  const printer = new Printer(run, options, selection)
  // A consumer of the SDK without a group has more than its public interface.
  const poll =
    options.group !== undefined
      ? () => printShare(consumer, printer)
      : () => (consumer as WeirConsumer).pollEach(POLL_MS, (record) => printer.print(record))
  try {
    let quietSinceMs = run.io.nowMs()
    while (!stop.signal.aborted && printer.left > 0 && !consumer.finished) {
      if ((await polled(poll, stop.signal)) > 0) quietSinceMs = run.io.nowMs()
      else if (selection.consumer.until === 'end') checkQuiet(run, selection.topics, quietSinceMs)
      await printer.write()
    }
    if (options.group !== undefined) await (consumer as GroupConsumer).commit()
  } finally {
    forget()
    await consumer.close()
  }
}

/** Prints what a member of a group gets. The group goes on with the first record that was not printed. */
async function printShare(consumer: Consumer, printer: Printer): Promise<number> {
  const records = await consumer.poll(POLL_MS)
  const printed = records.findIndex((record) => !printer.print(record)) + 1
  await printer.write()
  await giveBack(consumer, records.slice(printed === 0 ? records.length : printed))
  return records.length
}

/** The group goes on with the first record that was not printed. */
async function giveBack(consumer: Consumer, records: readonly ConsumedRecord[]): Promise<void> {
  const seen = new Set<string>()
  for (const { offset, partition, topic } of records) {
    const name = `${topic}:${partition}`
    if (seen.has(name)) continue
    seen.add(name)
    await consumer.seek(topic, partition, offset)
  }
}

/** Resolves with 0 when the poll was interrupted. */
async function polled(poll: () => Promise<number>, stop: AbortSignal): Promise<number> {
  try {
    return await poll()
  } catch (error) {
    if (stop.aborted) return 0
    throw error
  }
}

/** Collects the text of records until it is written. */
class Printer {
  /** How many more records may be printed. */
  left: number
  readonly #io: CommandRun['io']
  readonly #out = new OutputBuffer()
  readonly #includes: Selection['includes']
  readonly #print: PrintRecord
  readonly #nullText: Uint8Array
  readonly #separator: Uint8Array

  constructor(run: CommandRun, options: Options, { includes, topics }: Selection) {
    this.left = options.max ?? Infinity
    this.#io = run.io
    this.#includes = includes
    this.#print = run.json
      ? printJson
      : (options.print ?? parsePrintFormat(topics.length > 1 ? DEFAULT_PRINT_OF_SEVERAL : DEFAULT_PRINT))
    this.#nullText = Buffer.from(options.nullMarker)
    this.#separator = Buffer.from(run.json ? '\n' : unescaped(options.recordSeparator))
  }

  /** Returns whether there may be more. */
  print(record: ConsumedRecord): boolean {
    if (this.#includes !== undefined && !this.#includes(record)) return true
    this.#print(record, this.#out, this.#nullText)
    this.#out.bytes(this.#separator)
    return --this.left > 0
  }

  async write(): Promise<void> {
    if (this.#out.length > 0) await this.#io.out(this.#out.take())
  }
}

/** All records before the end exist already, so silence means that a leader is gone. */
function checkQuiet(run: CommandRun, topics: readonly string[], sinceMs: number): void {
  if (run.io.nowMs() - sinceMs < run.timeoutMs) return
  throw weirError(
    'REQUEST_TIMED_OUT',
    `no more records of ${topics.join(', ')} came within ${run.timeoutMs} ms`,
    'look at `weir partition list --unhealthy`, or allow more time with --timeout'
  )
}
