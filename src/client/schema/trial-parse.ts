// Parses an untrusted schema in a child process, to prove that this process can parse it in bounded time and memory.

import { weirError } from '../../lib/base/error-code.ts'
import { systemTimers } from '../../lib/os/system.ts'
import type { Timer } from '../../lib/ports.ts'
import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { openSchemaParser } from '../../lib/schema/parser/parser-process.ts'
import { ParserUnavailableError, type SchemaParser } from '../../lib/schema/parser/port.ts'
import type { SchemaSource } from '../../lib/schema/types.ts'

const LIMITS = { timeoutMs: 3_000, heapMb: 128 }
/** Schemas are often loaded in quick succession. The child waits this long for another, which delays our own exit. */
const LINGER_MS = 200

const timers = systemTimers()
let parser: SchemaParser | undefined
let pending = 0
let lingerTimer: Timer | undefined

/** Rejects with `InvalidSchemaError` if the schema is invalid or too expensive. */
export async function trialParse(source: SchemaSource): Promise<void> {
  if (lingerTimer !== undefined) timers.cancel(lingerTimer)
  parser ??= openSchemaParser(() => LIMITS)
  pending++
  try {
    await parser.parse(source)
  } catch (error) {
    if (error instanceof ParserUnavailableError) throw weirError('UNKNOWN_SERVER_ERROR', error.message)
    // A broker's settings do not apply to this parser.
    throw new InvalidSchemaError((error as Error).message.replace(/, or raise schema\.registry\.\S+$/, ''))
  } finally {
    if (--pending === 0) lingerTimer = timers.after(LINGER_MS, closeParser)
  }
}

function closeParser(): void {
  parser?.close()
  parser = undefined
}
