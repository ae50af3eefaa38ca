// A fake node for properties.test.ts. Each message from the parent process names a fault to inject.

import { pbkdf2 } from 'node:crypto'
import { appendFileSync } from 'node:fs'
import { promisify } from 'node:util'

import { internalErrorReporter } from '../../../../src/lib/observe/internal-errors.ts'
import type { Ports } from '../../../../src/lib/ports.ts'

const BUSY_MS = 150
const MIB = 1024 * 1024

const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e3
const retained: Buffer[] = []
const reportInternalError = internalErrorReporter(
  {
    clock: { monotonicMs: () => 0 },
    metrics: { count: () => {} },
    logger: {
      error: (msg: string) => {
        appendFileSync(process.argv.at(-1)!, `${JSON.stringify({ msg })}\n`)
      }
    }
  } as unknown as Ports,
  {}
)

const FAULTS = {
  compute: () => {
    for (const start = cpuMs(); cpuMs() - start < BUSY_MS;);
  },
  'compute in another thread': async () => {
    for (const start = cpuMs(); cpuMs() - start < BUSY_MS;) await promisify(pbkdf2)('', '', 200_000, 32, 'sha256')
  },
  'stall without CPU': () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * BUSY_MS)
  },
  'contain an error': () => {
    reportInternalError(new Error('planted'), {})
  },
  'retain 16 MiB': () => {
    retained.push(Buffer.alloc(16 * MIB, 1))
  },
  'use 128 MiB': () => {
    Buffer.alloc(128 * MIB, 1)
  },
  exit: () => {
    process.exit(3)
  }
}

export type PlantedFault = keyof typeof FAULTS

process.on('message', (fault: PlantedFault) => {
  void Promise.resolve(FAULTS[fault]()).then(() => process.send!('done'))
})
process.send!('ready')
