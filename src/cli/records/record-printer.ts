// Filters and formats the records of `weir consume`, and buffers the output until `write` is called.

import type { DecodedRecord } from '../../client/schema/decoder-types.ts'
import { readFrame } from '../../client/schema/framing.ts'
import { filteredForm } from '../../client/search/decoded-forms.ts'
import type { CompiledFilter } from '../../client/search/record-filter.ts'
import type { ConsumedRecord } from '../../client/types.ts'
import type { CommandRun } from '../command-run.ts'
import { expandEscapes } from '../parse.ts'
import { OutputBuffer } from './output-buffer.ts'
import { parsePrintFormat, type PrintRecord } from './print-format.ts'
import { formatDecodedLine, printJson } from './record-json.ts'
import type { RecordSelection } from './record-selection.ts'

export const DEFAULT_PRINT = '%p:%o\\t%k\\t%v'
const DEFAULT_PRINT_WITH_TOPIC = `%t:${DEFAULT_PRINT}`
const FULL_BYTES = 1024 * 1024

export interface PrintOptions {
  readonly max?: number
  readonly print?: PrintRecord
  readonly nullMarker: string
  readonly recordSeparator: string
}

export class RecordPrinter {
  /** The number of records that can still be printed before --max is reached. */
  remaining: number
  printed = 0
  readonly #filter: CompiledFilter | undefined
  readonly #run: CommandRun
  readonly #out = new OutputBuffer()
  readonly #includes: RecordSelection['includes']
  readonly #print: PrintRecord
  readonly #nullText: Uint8Array
  readonly #separator: Uint8Array
  #maySuggestDecode: boolean

  constructor(run: CommandRun, options: PrintOptions, { includes, topics }: RecordSelection, filter?: CompiledFilter) {
    this.#filter = filter
    this.remaining = options.max ?? Infinity
    this.#run = run
    this.#includes = includes
    this.#print = run.json
      ? printJson
      : (options.print ?? parsePrintFormat(topics.length > 1 ? DEFAULT_PRINT_WITH_TOPIC : DEFAULT_PRINT))
    this.#nullText = Buffer.from(options.nullMarker)
    this.#separator = Buffer.from(run.json ? '\n' : expandEscapes(options.recordSeparator))
    // Raw bytes in a pipe are intended, but a search in them silently misses numbers and enum symbols.
    this.#maySuggestDecode = filter !== undefined || (run.io.isOutTerminal && run.io.isErrTerminal)
  }

  /** Decoded records can be far larger than the poll that returned them, so they are written in between. */
  get isFull(): boolean {
    return this.#out.length >= FULL_BYTES
  }

  /** False if the record is outside the selected time range. */
  includes(record: ConsumedRecord): boolean {
    return this.#includes === undefined || this.#includes(record)
  }

  /** Buffers one record. Returns false once --max is reached. */
  print(record: ConsumedRecord, decoded?: DecodedRecord): boolean {
    if (!this.includes(record)) return true
    if (this.#maySuggestDecode && decoded === undefined) this.#suggestDecode(record)
    if (this.#filter?.matches(record, decoded) === false) return true
    this.printed++
    if (decoded !== undefined && this.#run.json) this.#out.text(formatDecodedLine(record, decoded))
    else this.#print(decoded === undefined ? record : withJson(record, decoded), this.#out, this.#nullText)
    this.#out.bytes(this.#separator)
    return --this.remaining > 0
  }

  async write(): Promise<void> {
    if (this.#out.length > 0) await this.#run.io.out(this.#out.take())
  }

  #suggestDecode(record: ConsumedRecord): void {
    // Every small 64-bit integer appears to have the id 0.
    if (!readFrame(record, 'value')?.schemaKey && !readFrame(record, 'key')?.schemaKey) return
    this.#maySuggestDecode = false
    this.#run.note('these records appear to have a schema; add --decode to print and search them as JSON')
  }
}

function withJson(record: ConsumedRecord, decoded: DecodedRecord): ConsumedRecord {
  const { offset, partition, timestamp, topic } = record
  return { topic, partition, offset, timestamp, ...filteredForm(record, decoded) }
}
