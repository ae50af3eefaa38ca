// Converts text input to UTF-8. Removes a byte-order mark (BOM), decodes UTF-16 that has a BOM, and rejects input that
// is recognizably binary.

import { isError } from '../../lib/base/realms.ts'
import { quoted, UsageError } from '../parse.ts'

/** The pseudo-encoding that disables all decoding, so every input byte is preserved. */
export const BINARY = 'binary'
export const UTF8_BOM = Buffer.of(0xef, 0xbb, 0xbf)

const AS_BINARY = `use --encoding ${BINARY} to send the bytes unmodified`
const BYTE_ORDER_MARKS: readonly { readonly bytes: readonly number[]; readonly encoding: string | undefined }[] = [
  // UTF-32 must come first, because its little-endian BOM starts with the UTF-16LE BOM.
  { bytes: [0xff, 0xfe, 0, 0], encoding: undefined },
  { bytes: [0, 0, 0xfe, 0xff], encoding: undefined },
  { bytes: [0xef, 0xbb, 0xbf], encoding: 'utf-8' },
  { bytes: [0xff, 0xfe], encoding: 'utf-16le' },
  { bytes: [0xfe, 0xff], encoding: 'utf-16be' }
]
const BINARY_SIGNATURES: readonly {
  readonly bytes: readonly number[]
  readonly what: string
  readonly hint: string
}[] = [
  { bytes: [0x1f, 0x8b, 8], what: 'compressed with gzip', hint: 'pipe it through `gunzip -c`' },
  { bytes: [0x28, 0xb5, 0x2f, 0xfd], what: 'compressed with zstd', hint: 'pipe it through `zstd -dc`' },
  {
    bytes: [0x50, 0x4b, 3, 4],
    what: 'a ZIP archive or a spreadsheet file',
    hint: 'extract the archive, or export the spreadsheet as text'
  }
]
/** The number of bytes inspected to detect UTF-16 without a BOM. */
const SAMPLE_BYTES = 64

/** Returns the canonical name of an encoding. Throws UsageError if the encoding is unknown. */
export function parseEncoding(text: string): string {
  if (text.toLowerCase() === BINARY) return BINARY
  try {
    return new TextDecoder(text).encoding
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    throw new UsageError(`unknown encoding ${quoted(text)}`, `examples: windows-1252, utf-16le, shift_jis, ${BINARY}`)
  }
}

/**
 * Yields the input as UTF-8, without a BOM. If `encoding` is undefined, the BOM determines the encoding, and input
 * without a BOM is passed through. Throws UsageError if the input is binary or cannot be decoded.
 */
export async function* decodeToUtf8(
  chunks: AsyncIterable<Uint8Array>,
  encoding: string | undefined
): AsyncGenerator<Uint8Array, void, undefined> {
  let head: Uint8Array | undefined = new Uint8Array(0)
  let decoder: StrictDecoder | undefined
  for await (const chunk of chunks) {
    if (head === undefined) {
      yield decoder === undefined ? chunk : decoder.decode(chunk)
      continue
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk])
    if (isStartOfMark(head)) continue
    const start = startDecoding(head, encoding)
    decoder = start.decoder
    yield start.text
    head = undefined
  }
  if (head !== undefined && head.length > 0) {
    const start = startDecoding(head, encoding)
    decoder = start.decoder
    yield start.text
  }
  if (decoder !== undefined) yield decoder.end()
}

/** Returns the position after any UTF-8 BOMs at `start`. Concatenated files have one at the start of each file. */
export function skipByteOrderMarks(bytes: Uint8Array, start: number): number {
  let at = start
  while (bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf) at += UTF8_BOM.length
  return at
}

/** True if `head` is an incomplete prefix of a BOM, so more bytes are needed to detect the encoding. */
function isStartOfMark(head: Uint8Array): boolean {
  return BYTE_ORDER_MARKS.some(({ bytes }) => head.length < bytes.length && startsWith(bytes, head))
}

function startDecoding(
  head: Uint8Array,
  encoding: string | undefined
): { readonly text: Uint8Array; readonly decoder: StrictDecoder | undefined } {
  const mark = BYTE_ORDER_MARKS.find(({ bytes }) => startsWith(head, bytes))
  const found = encoding ?? (mark === undefined ? 'utf-8' : mark.encoding)
  if (found === undefined)
    throw new UsageError('UTF-32 input is not supported', 'convert it with `iconv -f UTF-32 -t UTF-8`')
  if (encoding === undefined && mark === undefined) rejectBinaryInput(head)
  const text = mark?.encoding === found ? head.subarray(mark.bytes.length) : head
  if (found === 'utf-8') return { text, decoder: undefined }
  const decoder = new StrictDecoder(found)
  return { text: decoder.decode(text), decoder }
}

function rejectBinaryInput(head: Uint8Array): void {
  const known = BINARY_SIGNATURES.find(({ bytes }) => startsWith(head, bytes))
  if (known !== undefined) throw new UsageError(`the input is ${known.what}`, `${known.hint}; ${AS_BINARY}`)
  const encoding = detectUtf16(head)
  if (encoding === undefined) return
  throw new UsageError(
    `the input looks like ${encoding.toUpperCase()} without a byte-order mark`,
    `use --encoding ${encoding} to decode it; ${AS_BINARY}`
  )
}

/** Detects UTF-16 without a BOM. Most text has many characters below U+0100, which have one zero byte in UTF-16. */
function detectUtf16(head: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  const pairs = Math.floor(Math.min(head.length, SAMPLE_BYTES) / 2)
  if (pairs < 2) return undefined
  let zeros = [0, 0]
  for (let at = 0; at < 2 * pairs; at += 2) {
    zeros = [zeros[0]! + Number(head[at] === 0), zeros[1]! + Number(head[at + 1] === 0)]
  }
  const [high, low] = zeros as [number, number]
  if (low === 0 && high * 2 > pairs) return 'utf-16be'
  return high === 0 && low * 2 > pairs ? 'utf-16le' : undefined
}

function startsWith(bytes: ArrayLike<number>, start: ArrayLike<number>): boolean {
  if (bytes.length < start.length) return false
  for (let at = 0; at < start.length; at++) if (bytes[at] !== start[at]) return false
  return true
}

class StrictDecoder {
  readonly #encoding: string
  readonly #decoder: InstanceType<typeof TextDecoder>

  constructor(encoding: string) {
    this.#encoding = encoding
    this.#decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true })
  }

  decode(chunk: Uint8Array): Uint8Array {
    return this.#checked(() => this.#decoder.decode(chunk, { stream: true }))
  }

  end(): Uint8Array {
    return this.#checked(() => this.#decoder.decode())
  }

  #checked(decode: () => string): Uint8Array {
    try {
      return Buffer.from(decode())
    } catch (error) {
      if (!isError(error, TypeError)) throw error
      throw new UsageError(`the input is not valid ${this.#encoding}`, 'specify its encoding with --encoding')
    }
  }
}
