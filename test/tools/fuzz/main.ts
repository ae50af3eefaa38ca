// The entry point of `make fuzz`, which starts a cluster and sends generated requests to each of its listeners. See
// docs/internals/contributing.md.
//
// Variables, with defaults in parentheses: LISTENER=a,b (all), DURATION=seconds per listener (60) or
// RUNS=conversations, SEED=first seed (1), SIZES=small, SHRINK=seconds per finding (20), LONG_KEYS=1,
// LONG_LISTS=1, FORMAT=json.

import { startProgress } from '../../../src/cli/output/progress-bar.ts'
import { fuzzBucket } from './bucket-objects.ts'
import { longKeyConversations, longListConversations, type FuzzConversation } from './conversation.ts'
import { Fuzzer, type FuzzFinding, type ListenerReport } from './fuzzer.ts'
import { LISTENERS, type FuzzListener } from './listeners.ts'
import { fuzzSource } from './source-responses.ts'

/** LISTENER also selects the responses of a mirror's source, and the objects in a bucket. */
const IN_PROCESS = { source: fuzzSource, bucket: fuzzBucket }
/** Each variable replaces the random conversations with a fixed list, in which a seed is an index. */
const SWEEPS: Readonly<Record<string, (listener: FuzzListener) => FuzzConversation[]>> = {
  LONG_KEYS: ({ identities, protocol }) =>
    [...new Set(identities)].flatMap((one) => longKeyConversations(protocol, one)),
  LONG_LISTS: ({ protocol }) => longListConversations(protocol)
}
const sweep = Object.keys(SWEEPS).find((name) => process.env[name] === '1')

function setting(name: string, byDefault: number): number {
  if (process.env[name] === undefined) return byDefault
  const value = Number(process.env[name])
  if (Number.isInteger(value) && value >= 0 && value <= 1e9) return value
  throw new Error(`invalid ${name}=${process.env[name]}: expected an integer from 0 to 10^9`)
}

function selectedNames(): readonly string[] {
  const known = [...LISTENERS.map(({ name }) => name), ...Object.keys(IN_PROCESS)]
  const names = process.env.LISTENER?.split(',') ?? known
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`invalid LISTENER=${unknown}: expected one of ${known.join(', ')}`)
  return names
}

async function fuzz(fuzzer: Fuzzer, listener: FuzzListener): Promise<void> {
  const fixed = sweep === undefined ? undefined : SWEEPS[sweep]!(listener)
  const first = setting('SEED', fixed === undefined ? 1 : 0)
  const runs = Math.min(setting('RUNS', Infinity), (fixed?.length ?? Infinity) - first)
  const seconds = setting('DURATION', runs === Infinity ? 60 : Infinity)
  const startMs = performance.now()
  const elapsed = () => (performance.now() - startMs) / 1000
  const progress = await startProgress({
    total: seconds === Infinity ? undefined : seconds,
    what: listener.name,
    show: (done) => `${done.toFixed(0)} s`,
    terminal: process.stderr.isTTY,
    nowMs: () => performance.now(),
    write: (text) => {
      process.stderr.write(text)
    }
  })
  for (let done = 0; done < runs && elapsed() < seconds; done++) {
    const seed = first + done
    const found =
      fixed === undefined ? fuzzer.run(listener, seed) : fuzzer.runConversation(listener, seed, fixed[seed]!)
    for (const finding of await found) console.error(describeFinding(finding))
    progress.update(elapsed(), `seed ${seed}`)
  }
  for (const finding of await fuzzer.finish(listener)) console.error(describeFinding(finding))
  progress.stop()
}

function describeFinding({ conversation, detail, listener, property, seed }: FuzzFinding): string {
  const command = `make fuzz LISTENER=${listener} SEED=${seed} RUNS=1${sweep === undefined ? '' : ` ${sweep}=1`}`
  return [`FAILED ${property}: ${detail}`, command, ...conversation].join('\n  ')
}

function summary(
  name: string,
  { conversations, findings, longestTurnMs, outcomes, peakRssMib, requests }: ListenerReport
): string {
  const all = Object.values(outcomes)
  const totals = (['accepted', 'rejected', 'closed', 'unanswered'] as const).map(
    (outcome) => `${all.reduce((sum, counts) => sum + counts[outcome], 0)} ${outcome}`
  )
  const neverAccepted = Object.keys(outcomes).filter((message) => outcomes[message]!.accepted === 0)
  return [
    `${name}: ${conversations} conversations, ${requests} requests (${totals.join(', ')}); ` +
      `longest event loop iteration ${longestTurnMs.toFixed(0)} ms, peak RSS ${peakRssMib.toFixed(0)} MiB, ` +
      `${findings.length} findings`,
    ...(neverAccepted.length === 0 ? [] : [`never accepted: ${neverAccepted.join(', ')}`]),
    ...findings.map(({ cause, count, property, seed }) => `${property}: ${cause} (seed ${seed}, ${count} times)`)
  ].join('\n  ')
}

async function main(): Promise<void> {
  const names = selectedNames()
  const listeners = names.flatMap((name) => LISTENERS.filter((one) => one.name === name))
  const fuzzer = new Fuzzer({
    sizes: process.env.SIZES === 'small' ? 'small' : 'all',
    shrinkMs: setting('SHRINK', 20) * 1000
  })
  try {
    for (const listener of listeners) await fuzz(fuzzer, listener)
  } finally {
    await fuzzer.close()
  }
  const reports = [...fuzzer.reports]
  for (const [name, run] of Object.entries(IN_PROCESS)) {
    if (!names.includes(name) || sweep !== undefined) continue
    const runs = setting('RUNS', Infinity)
    const report = await run(setting('SEED', 1), runs, setting('DURATION', runs === Infinity ? 60 : Infinity))
    for (const finding of report.findings) console.error(describeFinding(finding))
    reports.push([name, report])
  }
  console.log(
    process.env.FORMAT === 'json'
      ? JSON.stringify(Object.fromEntries(reports))
      : reports.map(([name, report]) => summary(name, report)).join('\n')
  )
  process.exitCode = reports.some(([, { findings }]) => findings.length > 0) ? 1 : 0
}

await main()
