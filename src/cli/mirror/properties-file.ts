// Reads a Kafka client's configuration file. Any part of it may be a secret, even a malformed key or a misplaced value,
// so errors name only the line and a well-known key.

import { isUtf8 } from 'node:buffer'
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

import { isError } from '../../lib/base/realms.ts'
import { decodeTextFile } from '../../lib/base/text-file.ts'
import { fileError, UsageError } from '../parse.ts'

const FILE_BYTES_MAX = 4 * 1024 * 1024
const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

interface Property {
  readonly line: number
  /** The value with its escape sequences. */
  readonly text: string
}

export class PropertiesFile {
  readonly #path: string
  readonly #literalKeys: RegExp
  readonly #properties = new Map<string, Property>()

  /** The syntax is Java's, except that a backslash has no special meaning in the values of `literalKeys`. */
  constructor(path: string, literalKeys: RegExp) {
    this.#path = path
    this.#literalKeys = literalKeys
    const lines = readLines(path)
    for (let next = 0; next < lines.length;) {
      const [, key, first] = /^([^#!=:\s][^=:\s]*)\s*[=:]?(.*)$/s.exec(lines[next++]!) ?? []
      if (key === undefined) continue
      const line = next
      const parts = [first!]
      while (!literalKeys.test(key) && isContinued(parts.at(-1)!)) {
        parts.push(parts.pop()!.slice(0, -1), lines[next++] ?? '')
      }
      this.#properties.set(key, { line, text: parts.join('').trim() })
    }
  }

  get keys(): readonly string[] {
    return [...this.#properties.keys()]
  }

  /** Returns undefined if the value is missing or empty. */
  get(key: string, isLiteral = this.#literalKeys.test(key)): string | undefined {
    const text = this.#properties.get(key)?.text ?? ''
    if (this.#properties.has('config.providers') && /\$\{[\w.-]+:/.test(text)) {
      throw this.error(key, 'config providers are not supported', 'replace the placeholder with its value')
    }
    return (isLiteral ? text : this.#unescape(key, text).trim()) || undefined
  }

  /** Returns the one of `values` that `key` is set to, in any case. */
  choice<T extends string>(key: string, values: readonly T[]): T | undefined {
    const text = this.get(key)?.toLowerCase()
    const value = values.find((one) => one.toLowerCase() === text)
    if (text === undefined || value !== undefined) return value
    throw this.error(key, 'unsupported value', `expected one of ${values.join(', ')}, without quotes or a comment`)
  }

  /** Reads the file that `key` names. A relative path starts at the working directory, or else beside this file. */
  readFile(key: string, path = this.get(key)): Buffer | undefined {
    return path === undefined ? undefined : this.#access(key, path, (found) => readBounded(found, 'the file'))
  }

  /** Returns the paths of the files in the directory that `key` names, or undefined if it names a file. */
  listFiles(key: string): string[] | undefined {
    return this.#access(key, this.get(key)!, (found) => {
      if (!statSync(found).isDirectory()) return undefined
      const paths = readdirSync(found).map((name) => join(found, name))
      return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile()).sort()
    })
  }

  #access<T>(key: string, path: string, read: (found: string) => T): T {
    return this.inContext(key, () => {
      try {
        return read(existsSync(path) ? path : resolve(dirname(this.#path), path))
      } catch (error) {
        if (!(isError(error) && 'code' in error)) throw error
        throw new UsageError(`cannot read the file (${String(error.code)})`, 'it must be a file on this machine')
      }
    })
  }

  /** Adds the position of `key` to any UsageError of `read`. */
  inContext<T>(key: string, read: () => T): T {
    try {
      return read()
    } catch (error) {
      throw error instanceof UsageError ? this.error(key, error.message, error.hint) : error
    }
  }

  error(key: string, problem: string, hint?: string): UsageError {
    const line = this.#properties.get(key)?.line
    return new UsageError(`${this.#path}${line === undefined ? '' : `, line ${line}`}: ${key}: ${problem}`, hint)
  }

  #unescape(key: string, text: string): string {
    return text.replaceAll(/\\(u[\da-fA-F]{4}|.)/gs, (_, escape: string) => {
      if (escape === 'u') throw this.error(key, 'malformed \\uXXXX escape', 'write a backslash as \\\\')
      return escape.length > 1 ? String.fromCharCode(parseInt(escape.slice(1), 16)) : (ESCAPES[escape] ?? escape)
    })
  }
}

function isContinued(line: string): boolean {
  let backslashes = 0
  while (line.at(-1 - backslashes) === '\\') backslashes++
  return backslashes % 2 === 1
}

function readLines(path: string): string[] {
  try {
    const bytes = readBounded(path, path)
    const isUnicode = isUtf8(bytes) || bytes[0]! >= 0xfe
    const text = isUnicode ? decodeTextFile(bytes) : bytes.toString('latin1')
    return text.split(/\r\n?|\n/).map((line) => line.trim())
  } catch (error) {
    throw fileError(path, error)
  }
}

/** The file may be a pipe, whose size is not known in advance. */
function readBounded(path: string, name: string): Buffer {
  const fd = openSync(path, 'r')
  try {
    const bytes = Buffer.alloc(FILE_BYTES_MAX + 1)
    for (let length = 0; length < bytes.length;) {
      const read = readSync(fd, bytes, length, bytes.length - length, null)
      if (read === 0) return bytes.subarray(0, length)
      length += read
    }
    throw new UsageError(`${name} is larger than the limit of ${FILE_BYTES_MAX} bytes`)
  } finally {
    closeSync(fd)
  }
}
