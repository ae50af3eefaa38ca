// Runs the overload test and the floods at full size for `make test-memory`. It needs Linux and writes 1 GB to a
// temporary directory. ONLY selects one of the two.

import { floods } from './floods.ts'
import { overload, type Finding } from './overload.ts'

const RUNS = {
  overload: () =>
    overload({
      budgetMib: 512,
      rssMibMax: 800,
      connections: 10_000,
      stalledConsumers: 1_000,
      largeRequests: 10,
      requestMb: 100
    }),
  floods: () =>
    floods({
      budgetMib: 256,
      heapMib: 256,
      rssMibMax: 512,
      wideProducers: 256,
      producers: 1_000_000,
      ids: 1_000_000,
      deadlineMs: 1_800_000
    })
}

const only = process.env['ONLY'] ?? ''
if (only !== '' && !Object.hasOwn(RUNS, only)) throw new Error(`ONLY must be ${Object.keys(RUNS).join(' or ')}`)
const findings: Finding[] = []
for (const [name, run] of Object.entries(RUNS)) if (only === '' || only === name) findings.push(...(await run()))
for (const [text, holds] of findings) console.log(`${holds ? 'ok    ' : 'FAILED'} ${text}`)
const failed = findings.filter(([, holds]) => !holds).length
console.log(`${findings.length - failed} passed, ${failed} failed`)
process.exitCode = Math.min(failed, 1)
