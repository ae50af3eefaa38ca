// Turns text input into UTF-8: drops a byte-order mark, decodes UTF-16 that has one, and refuses what is no text.

import { quoted, UsageError } from '../parse.ts'

/** The encoding that means no text: every byte is kept. */
export const BINARY = 'binary'

const AS_BINARY = `--encoding ${BINARY} sends the bytes as they are`
const MARKS: readonly { readonly bytes: readonly number[]; readonly encoding: string | undefined }[] = [
  // Before UTF-16, whose mark is the beginning of this one.
  { bytes: [0xff, 0xfe, 0, 0], encoding: undefined },
  { bytes: [0, 0, 0xfe, 0xff], encoding: undefined },
  { bytes: [0xef, 0xbb, 0xbf], encoding: 'utf-8' },
  { bytes: [0xff, 0xfe], encoding: 'utf-16le' },
  { bytes: [0xfe, 0xff], encoding: 'utf-16be' }
]
const NO_TEXT: readonly { readonly bytes: readonly number[]; readonly what: string; readonly hint: string }[] = [
  { bytes: [0x1f, 0x8b, 8], what: 'compressed with gzip', hint: 'pipe it through `gunzip -c`' },
  { bytes: [0x28, 0xb5, 0x2f, 0xfd], what: 'compressed with zstd', hint: 'pipe it through `zstd -dc`' },
  { bytes: [0x50, 0x4b, 3, 4], what: 'a ZIP archive or a workbook of a spreadsheet program', hint: 'save it as text' }
]
/** Bytes looked at for UTF-16 without a mark. */
const SAMPLE_BYTES = 64

/** The name of an encoding as it is decoded with. Throws UsageError for an unknown one. */
export function parseEncoding(text: string): string {
  if (text.toLowerCase() === BINARY) return BINARY
  try {
    return new TextDecoder(text).encoding
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new UsageError(`${quoted(text)} is no known encoding`, `like windows-1252, utf-16le, shift_jis or ${BINARY}`)
  }
}

/**
 * Yields the input as UTF-8, without a byte-order mark. Without `encoding`, the mark decides, and bytes without one are
 * yielded as they are. Throws UsageError for other kinds of input.
 */
export async function* utf8Of(
  chunks: AsyncIterable<Uint8Array>,
  encoding: string | undefined
): AsyncGenerator<Uint8Array, void, undefined> {
  let head: Uint8Array | undefined = new Uint8Array(0)
  let decoder: Decoder | undefined
  for await (const chunk of chunks) {
    if (head === undefined) {
      yield decoder === undefined ? chunk : decoder.decode(chunk)
      continue
    }
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk])
    if (isStartOfMark(head)) continue
    const start = begin(head, encoding)
    decoder = start.decoder
    yield start.text
    head = undefined
  }
  if (head !== undefined && head.length > 0) {
    const start = begin(head, encoding)
    decoder = start.decoder
    yield start.text
  }
  if (decoder !== undefined) yield decoder.end()
}

/** True while more bytes decide which mark it is. */
function isStartOfMark(head: Uint8Array): boolean {
  return MARKS.some(({ bytes }) => head.length < bytes.length && startsWith(bytes, head))
}

function begin(
  head: Uint8Array,
  encoding: string | undefined
): { readonly text: Uint8Array; readonly decoder: Decoder | undefined } {
  const mark = MARKS.find(({ bytes }) => startsWith(head, bytes))
  const found = encoding ?? (mark === undefined ? 'utf-8' : mark.encoding)
  if (found === undefined) throw new UsageError('the input is UTF-32', 'convert it, as `iconv -f UTF-32 -t UTF-8` does')
  if (encoding === undefined && mark === undefined) refuseNoText(head)
  const text = mark?.encoding === found ? head.subarray(mark.bytes.length) : head
  if (found === 'utf-8') return { text, decoder: undefined }
  const decoder = new Decoder(found)
  return { text: decoder.decode(text), decoder }
}

function refuseNoText(head: Uint8Array): void {
  const known = NO_TEXT.find(({ bytes }) => startsWith(head, bytes))
  if (known !== undefined) throw new UsageError(`the input is ${known.what}`, `${known.hint}; ${AS_BINARY}`)
  const encoding = unmarkedUtf16(head)
  if (encoding === undefined) return
  throw new UsageError(
    `the input looks like ${encoding.toUpperCase()} without a byte-order mark`,
    `--encoding ${encoding} reads it; ${AS_BINARY}`
  )
}

/** Most text has many characters below U+0100, each of which has one zero byte in UTF-16. */
function unmarkedUtf16(head: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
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

class Decoder {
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
      if (!(error instanceof TypeError)) throw error
      throw new UsageError(`the input is no ${this.#encoding}`, 'name its encoding with --encoding')
    }
  }
}
