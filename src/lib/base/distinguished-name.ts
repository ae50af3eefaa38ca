// Reads the subject of an X.509 certificate and formats it as Java does (RFC 2253), so that mapping rules and ACLs
// written for Kafka match. Node.js formats subjects with a different order, escapes and keywords.

import { isError } from './realms.ts'

export interface NameAttribute {
  /** A keyword such as `CN`, or a dotted object identifier. */
  readonly type: string
  /** The value in RFC 2253 form: escaped text, or `#` followed by the DER encoding in hex. */
  readonly value: string
}

/**
 * The components (RDNs) of a name in encoding order. The most specific component is normally last, and most components
 * have a single attribute.
 */
export type DistinguishedName = readonly (readonly NameAttribute[])[]

interface DerElement {
  readonly tag: number
  readonly content: Buffer
  readonly encoding: Buffer
}

const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC'
}
const VERSION_TAG = 0xa0
/** Serial number, signature algorithm, issuer and validity come before the subject. */
const SUBJECT_INDEX = 4
const UTF8_STRING_TAG = 12
const BMP_STRING_TAG = 30
/** The DER tags of PrintableString, T61String, IA5String and GeneralString, which use one byte per character. */
const ONE_BYTE_STRING_TAGS: ReadonlySet<number> = new Set([19, 20, 22, 27])

/** Returns the subject of a certificate, or undefined if `certificate` is not valid DER. */
export function readSubject(certificate: Buffer): DistinguishedName | undefined {
  try {
    const fields = readElements(childAt(childAt(certificate, 0).content, 0).content)
    const subject = fields[SUBJECT_INDEX + (fields[0]?.tag === VERSION_TAG ? 1 : 0)]
    if (subject === undefined) return undefined
    return readElements(subject.content).map(({ content }) => readElements(content).map(readAttribute))
  } catch (error) {
    if (isError(error, RangeError)) return undefined
    throw error
  }
}

export function formatDistinguishedName(name: DistinguishedName): string {
  return name
    .map((part) => part.map(({ type, value }) => `${type}=${value}`).join('+'))
    .toReversed()
    .join(',')
}

function readAttribute({ content }: DerElement): NameAttribute {
  const id = readObjectId(childAt(content, 0).content)
  const value = childAt(content, 1)
  const keyword = KEYWORDS[id]
  const text = keyword === undefined ? undefined : readText(value)
  return { type: keyword ?? id, value: text === undefined ? `#${value.encoding.toString('hex')}` : escapeValue(text) }
}

function readText({ content, tag }: DerElement): string | undefined {
  if (tag === UTF8_STRING_TAG) return content.toString()
  if (tag === BMP_STRING_TAG) return Buffer.from(content).swap16().toString('utf16le')
  return ONE_BYTE_STRING_TAGS.has(tag) ? content.toString('latin1') : undefined
}

function escapeValue(text: string): string {
  return text
    .replaceAll(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replaceAll(/^[ \r]+|[ \r]+$/g, (blanks) => blanks.replaceAll(/[ \r]/g, '\\$&'))
}

/** Decodes an object identifier. Arcs above 2^53, which occur only in UUID-based identifiers, are rounded. */
function readObjectId(bytes: Buffer): string {
  const arcs: number[] = []
  let arc = 0
  for (const byte of bytes) {
    arc = arc * 0x80 + (byte & 0x7f)
    if (byte >= 0x80) continue
    arcs.push(arc)
    arc = 0
  }
  // The first number encodes the first two arcs.
  const [first = 0, ...rest] = arcs
  const root = Math.min(Math.floor(first / 40), 2)
  return [root, first - root * 40, ...rest].join('.')
}

function childAt(bytes: Buffer, index: number): DerElement {
  const element = readElements(bytes)[index]
  if (element === undefined) throw new RangeError(`missing DER element ${index}`)
  return element
}

/** Splits `bytes` into DER elements. Throws RangeError if a length is indefinite or out of bounds. */
function readElements(bytes: Buffer): DerElement[] {
  const elements: DerElement[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1)
    const lengthBytes = first < 0x80 ? 0 : first - 0x80
    const start = at + 2 + lengthBytes
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, lengthBytes))
    if (end > bytes.length) throw new RangeError('truncated DER element')
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, end), encoding: bytes.subarray(at, end) })
    at = end
  }
  return elements
}
