// Loaded into each node of the `wrong-clock` drill. It shifts the process's wall clock, which needs no privileges.

import { existsSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'

import { LOG_FILE_VARIABLE } from '../../lib/os/error-output.ts'
import { clockErrorFile } from './node-clocks.ts'

const POLL_MS = 50
const file = clockErrorFile(dirname(process.env[LOG_FILE_VARIABLE] ?? ''))
const realNow = Date.now.bind(Date)
let errorMs = 0

function readError(): void {
  if (existsSync(file)) errorMs = Number(readFileSync(file, 'utf8'))
}

readError()
setInterval(readError, POLL_MS).unref()
Date.now = () => realNow() + errorMs
