// The files that commands take passwords from, so that none is on a command line.

import { readFileSync } from 'node:fs'

import { fileError } from '../parse.ts'

/** Without the line end that editors add. */
export function readPassword(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '')
  } catch (error) {
    throw fileError(file, error)
  }
}
