// The errors that the schema formats throw for bad input. Any other error is a bug.

import { shareClass } from '../base/shared-class.ts'

/** A schema is malformed or exceeds a limit. */
export class InvalidSchemaError extends Error {
  override readonly name = 'InvalidSchemaError'
}

/** A payload or a value is malformed, does not match its schema or exceeds a limit. */
export class InvalidValueError extends Error {
  override readonly name = 'InvalidValueError'
}

shareClass(InvalidSchemaError, 'InvalidSchemaError')
shareClass(InvalidValueError, 'InvalidValueError')

const MAX_QUOTED_LENGTH = 100

/** Quotes a user's text for an error message, and truncates it if it is long. */
export function quote(text: string): string {
  return JSON.stringify(text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH)}…` : text)
}
