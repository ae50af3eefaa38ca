// Reads a YAML or JSON configuration file, which is a flat map from keys to values or lists of values. Values are kept
// as written, so that `0123` and `1.10` can be used as names.

import { readFileSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'

import type * as Yaml from 'yaml'

import { isError } from '../base/realms.ts'
import { redactText } from '../base/secrets.ts'
import { decodeTextFile } from '../base/text-file.ts'

const FILE_BYTES_MAX = 1024 * 1024
/** A no-break space looks like a normal space, and is common in text pasted from a web page or a word processor. */
const NO_BREAK_SPACE = '\u00A0'
/** Matches an invisible character or a typographic quotation mark at either end of a value, as in pasted text. */
const STRAY = /^[\s\p{Cf}\u2018-\u201F\u00AB]|[\s\p{Cf}\u2018-\u201F\u00BB]$/u

export interface FileEntry {
  readonly name: string
  /** The line number, starting at 1. */
  readonly line: number
  /** The value as written, without quotes, or empty if there is no value. List items are joined with commas. */
  readonly text: string
  /** The value as YAML interprets it, in canonical notation: `31` for 0x1F, `true` for True. */
  readonly interpreted: string
  readonly isList: boolean
}

/** Lists every error in a configuration. Each message starts with its source and, if known, the line number. */
export class ConfigError extends Error {
  readonly faults: readonly string[]
  constructor(faults: readonly string[]) {
    const shown = faults.map((text) => redactText(text))
    super(shown.join('\n'))
    this.name = 'ConfigError'
    this.faults = shown
  }
}

/** Returns the entries in file order. Throws ConfigError if the file is unreadable or malformed. */
export function readConfigFile(path: string): readonly FileEntry[] {
  const text = readText(path)
  const entries = parsePlainJson(text) ?? parseYaml(path, text)
  for (const { name, line, text: value } of entries) {
    const stray = STRAY.exec(value)?.[0].codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')
    if (stray === undefined) continue
    throw new ConfigError([`${path}:${line}: ${name} has a stray character (U+${stray}): retype the value`])
  }
  return entries
}

function readText(path: string): string {
  let bytes: Uint8Array
  try {
    const { size } = statSync(path)
    bytes = size > FILE_BYTES_MAX ? new Uint8Array(size) : readFileSync(path)
  } catch (error) {
    throw new ConfigError([`${path}: ${isError(error) ? error.message : String(error)}`])
  }
  if (bytes.length > FILE_BYTES_MAX) {
    throw new ConfigError([`${path}: configuration file is too large: ${bytes.length} bytes, limit ${FILE_BYTES_MAX}`])
  }
  const text = decodeTextFile(bytes).replaceAll(/\r\n?/g, '\n')
  const invalid = /[\0\uFFFD]/.exec(text)
  if (invalid === null) return text
  throw new ConfigError([`${path}:${lineAt(text, invalid.index)}: invalid UTF-8; save the file as UTF-8`])
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length
}

/**
 * Parses JSON that is formatted exactly as JSON.stringify would format it, so that parsing cannot lose information.
 * Returns undefined for any other text. `weir up` writes its configuration files in this format, because loading the
 * YAML library would add 40 ms to the startup of a node.
 */
function parsePlainJson(text: string): readonly FileEntry[] | undefined {
  let content: unknown
  try {
    content = JSON.parse(text)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return undefined
  }
  if (typeof content !== 'object' || content === null || Array.isArray(content)) return undefined
  const entries = Object.entries(content) as readonly (readonly [string, unknown])[]
  const isIndented = text.trim() === JSON.stringify(content, undefined, 2)
  if (!isIndented && text.trim() !== JSON.stringify(content)) return undefined
  if (entries.some(([, value]) => typeof value === 'object')) return undefined
  return entries.map(([name, value], index) => ({
    name,
    line: isIndented ? index + 2 : 1,
    text: String(value),
    interpreted: String(value),
    isList: false
  }))
}

function parseYaml(path: string, text: string): readonly FileEntry[] {
  // The YAML library is slow to load, so it is loaded on demand.
  const yaml = createRequire(import.meta.url)('yaml') as typeof Yaml
  const lines = new yaml.LineCounter()
  // Duplicate keys are reported below, by name.
  const document = yaml.parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false })
  const errorAt = (offset: number, message: string) =>
    new ConfigError([`${path}:${lines.linePos(offset).line}: ${message}`])
  const [syntaxError] = document.errors
  if (syntaxError !== undefined) {
    const line = text.split('\n')[lines.linePos(syntaxError.pos[0]).line - 1]
    const reason = line?.includes(NO_BREAK_SPACE) === true ? 'the line contains a no-break space' : syntaxError.message
    throw errorAt(syntaxError.pos[0], `invalid ${path.endsWith('.json') ? 'JSON' : 'YAML'}: ${reason}`)
  }
  if (!yaml.isMap(document.contents)) throw new ConfigError([`${path}: expected a map of keys to values`])
  const lineOf = new Map<string, number>()
  return document.contents.items.map(({ key, value }) => {
    const offset = yaml.isNode(key) ? (key.range?.[0] ?? 0) : 0
    if (!yaml.isScalar(key)) throw errorAt(offset, 'a key must be a string')
    const name = textOf(key)
    const { line } = lines.linePos(offset)
    const firstLine = lineOf.get(name)
    if (firstLine !== undefined) throw errorAt(offset, `duplicate key ${name}, first set on line ${firstLine}`)
    lineOf.set(name, line)
    const resolve = (node: unknown) => (yaml.isAlias(node) ? node.resolve(document) : node)
    const given = resolve(value)
    if (yaml.isMap(given)) throw errorAt(offset, `${name} must be a single value; use dotted keys, such as node.id: 1`)
    const isList = yaml.isSeq(given)
    const scalars = (isList ? given.items.map(resolve) : [given]).map((scalar) => {
      if (scalar === null) return { text: '', interpreted: '' }
      if (!yaml.isScalar(scalar)) throw errorAt(offset, `${name} must be a single value or a flat list`)
      return scalar.value === null
        ? { text: '', interpreted: '' }
        : { text: textOf(scalar), interpreted: String(scalar.value) }
    })
    const joined = (part: 'text' | 'interpreted') => scalars.map((scalar) => scalar[part]).join(',')
    return { name, line, text: joined('text'), interpreted: joined('interpreted'), isList }
  })
}

/** Returns the text of a scalar as written. YAML converts unquoted scalars, so their text is taken from `source`. */
function textOf(scalar: Yaml.Scalar): string {
  return scalar.type === 'PLAIN' && scalar.source !== undefined ? scalar.source : String(scalar.value)
}
