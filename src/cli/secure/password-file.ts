// Reads passwords from files, so that they never appear on a command line.

import { readFileSync } from 'node:fs'

import { fileError } from '../parse.ts'

/** Returns the contents of `file` without a trailing newline. */
export function readPassword(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '')
  } catch (error) {
    throw fileError(file, error)
  }
}
