// The entry point of the schema parser process.

import { noop } from '../../base/async.ts'
import { ignoreTerminationSignals } from '../../os/process.ts'
import { runWithTimeout, TIMED_OUT } from '../../os/run-with-timeout.ts'
import { InvalidSchemaError } from '../errors.ts'
import { loadFormat } from '../load-format.ts'
import { SCHEMA_TYPES } from '../types.ts'
import type { ChildMessage, ParentMessage, ParserRequest } from './messages.ts'
import { RequestRunner } from './request-runner.ts'

/** Preloading begins after this delay, so that a request that follows `warm` waits only for its own format. */
const PRELOAD_DELAY_MS = 200

const runner = new RequestRunner()
let preloadTimer: NodeJS.Timeout | undefined

function send(message: ChildMessage): void {
  process.send?.(message, undefined, {}, noop)
}

async function run(request: ParserRequest, timeoutMs: number): Promise<void> {
  try {
    const format = await loadFormat(request.schema.schemaType)
    send({ kind: 'started' })
    // Without a timeout of its own, a busy process would never notice that its parent has exited.
    const result = runWithTimeout(timeoutMs, () => runner.run(format, request))
    send(result === TIMED_OUT ? { kind: 'timeout' } : { kind: 'done', result })
  } catch (error) {
    if (error instanceof InvalidSchemaError) send({ kind: 'invalid', message: error.message })
    else send({ kind: 'internal-error', message: String(error) })
  }
}

async function preload(): Promise<void> {
  // A failure is reported by the first request that needs the format.
  for (const type of SCHEMA_TYPES) await loadFormat(type).catch(noop)
}

process.title = 'weir schema parser'
process.on('message', (message: ParentMessage) => {
  clearTimeout(preloadTimer)
  if (message.kind === 'run') void run(message.request, message.timeoutMs)
  else preloadTimer = setTimeout(() => void preload(), PRELOAD_DELAY_MS)
})
process.on('disconnect', () => {
  process.exit()
})
ignoreTerminationSignals()
