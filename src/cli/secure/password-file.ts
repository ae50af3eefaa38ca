// Reads passwords from files, so that they never appear on a command line.

import { readFileSync } from 'node:fs'

import { decodeTextFile } from '../../lib/base/text-file.ts'
import { fileError } from '../parse.ts'

/** Returns the contents of `file` without a byte-order mark or a trailing newline. */
export function readPassword(file: string): string {
  try {
    return decodeTextFile(readFileSync(file)).replace(/\r?\n$/, '')
  } catch (error) {
    throw fileError(file, error)
  }
}
