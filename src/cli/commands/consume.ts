// `weir consume`: prints the records of one or more topics to stdout, as text or as JSON Lines.

import type { Command } from 'commander'

import { weirError, WeirError } from '../../lib/base/error-code.ts'
import type { WeirConsumer } from '../../client/consumer/consumer.ts'
import { compileFilter } from '../../client/search/record-filter.ts'
import type { ConsumedRecord, Consumer, GroupConsumer } from '../../client/types.ts'
import { collectText, integer, oneOf, parseEndPosition, parsePosition, UsageError } from '../parse.ts'
import { hiddenRecordNotes } from '../records/blocking-transactions.ts'
import { parsePrintFormat } from '../records/print-format.ts'
import { selectRecords, type SelectionOptions } from '../records/record-selection.ts'
import { DEFAULT_PRINT, RecordPrinter, type PrintOptions } from '../records/record-printer.ts'
import { SearchReport } from '../records/search-report.ts'
import { option, type CommandRun, type CommandLine, type ExitCode } from '../command-run.ts'
import { DecodingPrinter } from '../schema/decoding-printer.ts'
import { addDecodeOptions, openDecoder, type DecodeOptions } from '../schema/registry-options.ts'

const POLL_MS = 200
const ISOLATIONS = ['read_committed', 'read_uncommitted'] as const

interface ConsumeOptions extends SelectionOptions, PrintOptions, DecodeOptions {
  readonly key?: readonly string[]
  readonly grep?: readonly string[]
  readonly ignoreCase?: boolean
  readonly where?: readonly string[]
  readonly isolation: (typeof ISOLATIONS)[number]
}

export function addConsume(program: Command, cli: CommandLine): void {
  const command = program
    .command('consume')
    .argument('<topic...>')
    .description('print records from topics; runs until interrupted, unless --until or --max is set')
    .option(
      '-r, --regex',
      'treat each <topic> as a regular expression and read every existing topic whose full name matches it'
    )
    .option('-p, --partition <p>', 'read only this partition', option(integer(0, 2 ** 31 - 1)))
    .option(
      '--from <position>',
      'start position: start, end, OFFSET, @TIME, or -N for the last N records of each partition ' +
        '(default: start if --until is set, otherwise end)',
      option(parsePosition)
    )
    .option(
      '--until <position>',
      'stop before this position: end (the current end), OFFSET or @TIME',
      option(parseEndPosition)
    )
    .option('--max <n>', 'stop after printing this many records', option(integer(1, Number.MAX_SAFE_INTEGER)))
    .option('-k, --key <text>', 'print only records with exactly this key', collectText)
    .option(
      '--grep <text>',
      'print only records that contain this text in the key, the value or a header (repeatable)',
      collectText
    )
    .option('-i, --ignore-case', 'ignore case in --grep and --where')
    .option(
      '--where <field=value>',
      'print only records whose JSON value has this field, such as user.id=42; ' +
        'the other operators are != < <= > >= (repeatable)',
      collectText
    )
    .option(
      '--group <group>',
      'join this consumer group and commit the offsets of printed and filtered-out records; ' +
        '--from applies only to partitions without a committed offset (default: start)'
    )
    .option(
      '--isolation <level>',
      `isolation level: ${ISOLATIONS.join(' or ')}; read_uncommitted includes open and aborted transactions`,
      option((text) => oneOf(ISOLATIONS, text)),
      'read_committed'
    )
    .option(
      '--print <format>',
      `record format for text output: %t topic, %p partition, %o offset, %T timestamp, %k key, ` +
        `%v value, %h headers, %%; \\n \\t \\0 (default: ${DEFAULT_PRINT}, prefixed with %t: for multiple topics)`,
      option(parsePrintFormat)
    )
    .option('--null-marker <text>', 'text to print for a null key or value', 'null')
    .option('-D, --record-separator <text>', 'text to print after each record', '\\n')
    .option('--decode', 'print and search keys and values that have an Avro, Protobuf or JSON schema as JSON')
  addDecodeOptions(command).action(cli.action(consume))
}

async function consume(run: CommandRun, topics: readonly string[], options: ConsumeOptions): Promise<ExitCode | void> {
  const filter = filterOf(options)
  const decoder = await openDecoder(run, options)
  const weir = await run.connect()
  const selection = await selectRecords(weir, topics, options, (text) => {
    run.note(text)
  })
  const hidden =
    options.isolation === 'read_committed' ? await hiddenRecordNotes(weir, selection, options.partition) : []
  // A consumer with an end offset waits for the transaction. Any other stops early, and says so after its records.
  const waits = typeof options.until === 'number'
  if (waits) for (const note of hidden) run.note(note)
  const consumer = weir.consumer({
    ...selection.consumer,
    isolation: options.isolation,
    ...(options.group === undefined ? {} : groupCallbacks(run))
  })
  const stop = new AbortController()
  const removeHandler = run.io.onInterrupt(() => {
    stop.abort()
    // Do not close a group member here, because it must commit first. It stops after its current poll, which is short.
    if (options.group === undefined) void consumer.close()
  })
  const printer = new RecordPrinter(run, options, selection, filter)
  const report = filter === undefined ? undefined : new SearchReport(run, options, filter)
  const decoding = decoder && new DecodingPrinter(run, { decoder, printer, group: options.group, stop })
  // Without a group, the SDK consumer is a WeirConsumer, which has the internal `pollEach` method.
  const poll =
    options.group !== undefined || decoding !== undefined
      ? () => pollAndPrint(consumer, printer, decoding)
      : () => (consumer as WeirConsumer).pollEach(POLL_MS, (record) => printer.print(record))
  try {
    let lastRecordMs = run.io.nowMs()
    while (!stop.signal.aborted && printer.remaining > 0 && !consumer.finished) {
      const received = await pollUnlessAborted(poll, stop.signal)
      if (received > 0) lastRecordMs = run.io.nowMs()
      else if (selection.consumer.until === 'end') checkNotStalled(run, selection.topics, lastRecordMs)
      await printer.write()
      report?.update(received, printer.printed)
    }
    report?.finish(printer.printed)
    if (!waits && printer.remaining > 0) for (const note of hidden) run.note(note)
    if (options.group !== undefined) await (consumer as GroupConsumer).commit()
    return decoding?.report.finish()
  } finally {
    removeHandler()
    await consumer.close()
  }
}

function groupCallbacks(run: CommandRun) {
  return {
    onCommitError: ({ message }: WeirError) => {
      run.note(`failed to commit offsets: ${message}`)
    },
    // Fail if the first attempt to join the group times out. A member that has already joined keeps retrying during an
    // outage.
    onCoordinatorTimeout: (error: WeirError, { hasJoined }: { readonly hasJoined: boolean }) => {
      if (!hasJoined) throw error
      run.note(`warning: ${error.message}; retrying`)
    }
  }
}

function filterOf({ grep = [], ignoreCase = false, key: keys = [], where = [] }: ConsumeOptions) {
  const [key] = keys
  if (keys.length > 1) throw new UsageError('--key can be given only once', 'a record has only one key')
  if (ignoreCase && grep.length + where.length === 0) throw new UsageError('--ignore-case requires --grep or --where')
  try {
    return compileFilter({ text: grep, ignoreCase, where, ...(key === undefined ? {} : { key }) })
  } catch (error) {
    throw error instanceof WeirError ? new UsageError(error.message, error.hint) : error
  }
}

/** Polls once, prints the records, and returns the number of records received. */
async function pollAndPrint(consumer: Consumer, printer: RecordPrinter, decoding?: DecodingPrinter): Promise<number> {
  const records = await consumer.poll(POLL_MS)
  let handled = 0
  if (decoding !== undefined) handled = await decoding.print(records)
  else while (handled < records.length && printer.remaining > 0) printer.print(records[handled++]!)
  await printer.write()
  await rewindTo(consumer, records.slice(handled))
  return records.length
}

/**
 * Rewinds the consumer to the earliest of `records` in each partition. These records were not printed, so their offsets
 * must not be committed.
 */
async function rewindTo(consumer: Consumer, records: readonly ConsumedRecord[]): Promise<void> {
  const seen = new Set<string>()
  for (const { offset, partition, topic } of records) {
    const name = `${topic}:${partition}`
    if (seen.has(name)) continue
    seen.add(name)
    await consumer.seek(topic, partition, offset)
  }
}

/** Runs `poll` and resolves with its record count, or with 0 if it failed because of an interrupt. */
async function pollUnlessAborted(poll: () => Promise<number>, stop: AbortSignal): Promise<number> {
  try {
    return await poll()
  } catch (error) {
    if (stop.aborted) return 0
    throw error
  }
}

/**
 * Throws if no record has arrived within --timeout. With `--until end` all requested records already exist, so a stall
 * means that a partition leader or the bucket is unavailable.
 */
function checkNotStalled(run: CommandRun, topics: readonly string[], sinceMs: number): void {
  if (run.io.nowMs() - sinceMs < run.timeoutMs) return
  throw weirError(
    'REQUEST_TIMED_OUT',
    `no records received from ${topics.join(', ')} for ${run.timeoutMs} ms`,
    `run \`weir explain ${topics.length === 1 ? topics[0] : 'TOPIC'}\` for the cause, or increase --timeout`
  )
}
