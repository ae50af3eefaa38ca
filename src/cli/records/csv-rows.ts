// Splits UTF-8 text into CSV rows with their line numbers, and detects the delimiter.
//
// csv-parse parses the rows. It receives blocks of complete rows instead of a stream, because its stream withholds the
// last row until more input arrives, counts a quoted \r\n as two lines, and does not limit a row of empty fields.

import { isUtf8 } from 'node:buffer'

import { quoted, UsageError } from '../parse.ts'
import { CsvError, parse, type Options } from './csv-package.ts'
import { skipByteOrderMarks, UTF8_BOM } from './text-encoding.ts'

const LF = 0x0a
const CR = 0x0d
const ROW_BYTES_MAX = 8 * 1024 * 1024
const DELIMITERS = [',', ';', '\t', '|']
/** The number of rows that are compared if the first row contains several possible delimiters. */
const SAMPLE_ROWS = 50
/** Excel's declaration of the delimiter, on the first line. */
const DELIMITER_LINE = /^"?sep=([^\r\n"])"?\1*(?:\r\n|\r|\n|$)/i

export interface CsvDialect {
  /** Default: detected from the first row. */
  readonly delimiter?: string | undefined
  /** An ASCII character, or an empty string if fields are never quoted. */
  readonly quote: string
  readonly trim: boolean
  /** The number of the first line to parse. Earlier lines may contain anything. */
  readonly firstLine: number
}

export interface CsvRow {
  readonly fields: readonly string[]
  /** The line on which the row starts. */
  readonly line: number
  /** False if invalid bytes were replaced in `fields`. */
  readonly isUtf8: boolean
  /** True if a byte-order mark preceded the row, so that it starts one of several concatenated files. */
  readonly startsFile: boolean
}

/** The rows that a chunk of input completes, and the error that follows them, if any. */
export interface CsvBlock {
  readonly rows: readonly CsvRow[]
  readonly error?: UsageError
}

export class CsvRowSplitter {
  readonly #dialect: CsvDialect
  /** The quote as a byte, or -1 if there is none. */
  readonly #quote: number
  #delimiter: string | undefined
  /** The line on which `#parts` starts. */
  #line = 1
  #parts: Uint8Array[] = []
  #bytes = 0
  #isQuoting = false
  #hasDelimiterLine = false
  /** True if the consumed input ends with \r, so that a following \n belongs to the same line break. */
  #isAfterCr = false

  constructor(dialect: CsvDialect) {
    this.#dialect = dialect
    this.#quote = dialect.quote === '' ? -1 : dialect.quote.charCodeAt(0)
    this.#delimiter = dialect.delimiter
  }

  push(input: Uint8Array): CsvBlock {
    const chunk = this.#skipPreamble(input)
    let end = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]
      if (byte === this.#quote) this.#isQuoting = !this.#isQuoting
      else if ((byte === LF || byte === CR) && !this.#isQuoting) end = at + 1
    }
    if (end === 0) {
      this.#parts.push(chunk)
      this.#bytes += chunk.length
      return this.#bytes > ROW_BYTES_MAX ? this.#rejectLongRow() : { rows: [] }
    }
    const block = Buffer.concat([...this.#parts, chunk.subarray(0, end)])
    this.#parts = [chunk.subarray(end)]
    this.#bytes = chunk.length - end
    this.#isAfterCr = this.#bytes === 0 && chunk[end - 1] === CR
    return this.#parse(block)
  }

  end(): CsvBlock {
    return this.#parse(Buffer.concat(this.#parts))
  }

  /** Removes the lines before `firstLine`, and the rest of a line break that began in the previous chunk. */
  #skipPreamble(chunk: Uint8Array): Uint8Array {
    let at = 0
    for (; at < chunk.length; at++) {
      const isSecondHalf = this.#isAfterCr && chunk[at] === LF
      this.#isAfterCr = false
      if (isSecondHalf) continue
      if (this.#line >= this.#dialect.firstLine) break
      this.#isAfterCr = chunk[at] === CR
      if (chunk[at] === LF || chunk[at] === CR) this.#line++
    }
    return chunk.subarray(at)
  }

  #rejectLongRow(): CsvBlock {
    const error = new UsageError(
      `line ${this.#line}: the row is larger than the limit of ${ROW_BYTES_MAX} bytes`,
      this.#isQuoting ? `the row has an unmatched quote; ${QUOTING_HINT}` : undefined
    )
    return { rows: [], error }
  }

  #parse(input: Buffer): CsvBlock {
    const { block, fileStarts } = this.#removeMarks(this.#line === 1 ? this.#readDelimiterLine(input) : input)
    const isValid = isUtf8(block)
    const rows: CsvRow[] = []
    let start = 0
    const onRecord = (fields: string[], { bytes: end }: { readonly bytes: number }) => {
      const isDeclaration =
        this.#hasDelimiterLine &&
        fields[0]!.length <= 'sep=;'.length &&
        DELIMITER_LINE.test(block.toString('latin1', start, end))
      if (!isDeclaration)
        rows.push({
          fields,
          line: this.#line,
          startsFile: fileStarts.has(start),
          isUtf8: isValid || isUtf8(block.subarray(start, end))
        })
      this.#line += countLineBreaks(block, start, end)
      start = end
      return null
    }
    try {
      this.#delimiter ??= this.#detectDelimiter(block)
      parse(block, { ...this.#options(this.#delimiter ?? ','), relax_column_count: true, on_record: onRecord })
      return { rows }
    } catch (error) {
      if (!(error instanceof CsvError)) throw error
      return { rows, error: syntaxError(error, this.#line, block.subarray(start)) }
    }
  }

  /** Removes the byte-order marks at the start of rows, and returns the positions of those rows. */
  #removeMarks(input: Buffer): { readonly block: Buffer; readonly fileStarts: ReadonlySet<number> } {
    const fileStarts = new Set<number>()
    if (!input.includes(UTF8_BOM)) return { block: input, fileStarts }
    const block = Buffer.alloc(input.length)
    let length = 0
    let isQuoting = false
    let isRowStart = true
    for (let at = 0; at < input.length;) {
      const next = isRowStart ? skipByteOrderMarks(input, at) : at
      if (next > at) {
        fileStarts.add(length)
        at = next
        continue
      }
      const byte = input[at++]!
      block[length++] = byte
      if (byte === this.#quote) isQuoting = !isQuoting
      isRowStart = !isQuoting && (byte === LF || byte === CR)
    }
    return { block: block.subarray(0, length), fileStarts }
  }

  #readDelimiterLine(block: Buffer): Buffer {
    const found = DELIMITER_LINE.exec(block.toString('latin1', 0, 1024))
    if (found === null) return block
    this.#delimiter ??= found[1]
    this.#hasDelimiterLine = true
    this.#line++
    return block.subarray(found[0].length)
  }

  /** Returns undefined if no row of the block contains a delimiter. Throws UsageError if several delimiters fit. */
  #detectDelimiter(block: Buffer): string | undefined {
    const samples = DELIMITERS.filter((delimiter) => block.includes(delimiter)).map((delimiter) => ({
      delimiter,
      widths: this.#widths(block, delimiter)
    }))
    const inFirstRow = samples.filter(({ widths }) => (widths[0] ?? 0) > 1)
    // A first row without a delimiter may be a title. Splitting the later rows lets the caller report that.
    if (inFirstRow.length === 0) return samples.find(({ widths }) => widths.some((width) => width > 1))?.delimiter
    if (inFirstRow.length === 1) return inFirstRow[0]!.delimiter
    const regular = inFirstRow.filter(({ widths }) => widths.every((width) => width === widths[0]))
    if (regular.length === 1) return regular[0]!.delimiter
    throw new UsageError(
      `line ${this.#line}: the delimiter could be ${inFirstRow.map(({ delimiter }) => quoted(delimiter)).join(' or ')}`,
      'specify it with --delimiter; if this line is a title, specify the line of the column names with --header-line'
    )
  }

  /** Returns the number of fields in each of the first rows. A row that cannot be parsed ends the list with a 0. */
  #widths(block: Buffer, delimiter: string): readonly number[] {
    const widths: number[] = []
    const onRecord = (fields: string[]) => {
      widths.push(fields.length)
      return null
    }
    try {
      const sample = { relax_column_count: true, skip_empty_lines: true, to: SAMPLE_ROWS, on_record: onRecord }
      parse(block, { ...this.#options(delimiter), ...sample })
    } catch (error) {
      if (!(error instanceof CsvError)) throw error
      widths.push(0)
    }
    return widths
  }

  #options(delimiter: string): Options {
    const quote = this.#dialect.quote === '' ? null : this.#dialect.quote
    return { delimiter, quote, escape: quote, trim: this.#dialect.trim, record_delimiter: ['\r\n', '\n', '\r'] }
  }
}

const JOIN_HINT = 'join files that lack a final line break with `awk 1 FILES` instead of `cat`'

const QUOTING_HINT =
  'enclose a field that contains a quote in quotes, and double the quotes inside it; ' +
  "if the input never quotes its fields, use --quote ''"

const SYNTAX_ERRORS: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: 'contains a quote, but does not start with one',
  CSV_INVALID_CLOSING_QUOTE: 'continues after its closing quote',
  CSV_NON_TRIMABLE_CHAR_AFTER_CLOSING_QUOTE: 'continues after its closing quote',
  CSV_QUOTE_NOT_CLOSED: 'has no closing quote'
}

function syntaxError(error: CsvError, line: number, row: Buffer): UsageError {
  const problem = SYNTAX_ERRORS[error.code] ?? `is invalid (${error.code})`
  return new UsageError(
    `line ${line}: field ${Number(error['index']) + 1} ${problem}`,
    /^[\s[]*\{\s*"/.test(row.toString('latin1', 0, 64))
      ? 'the input looks like JSON; remove --csv'
      : `${QUOTING_HINT}; if the fields are split wrongly, use --delimiter, --header-line or --trim; ${JOIN_HINT}`
  )
}

function countLineBreaks(bytes: Uint8Array, start: number, end: number): number {
  let count = 0
  for (let at = start; at < end; at++) if (bytes[at] === LF || (bytes[at] === CR && bytes[at + 1] !== LF)) count++
  return count
}
