// `make bench-kafka`: a real Kafka and Weir on this machine, in turn under the same clients; prints the ratios and
// writes them to test/bench/RESULTS.md. Over an hour.
//
// ONLY=match,match picks some, the others keep their lines; ROUNDS=n plays each n times (3).

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { secureNodes } from '../../../../src/cli/secure/secure-files.ts'
import { table } from '../../../../src/cli/output/table.ts'
import { connect } from '../../../../src/client/index.ts'
import { findJars } from '../../../interop/jars.ts'
import { repoPath } from '../../../support/paths.ts'
import { KafkaClients } from './clients.ts'
import { KafkaCluster } from './kafka-cluster.ts'
import { play, type Spread, type Verdict } from './match.ts'
import { matches, warmUp } from './matches.ts'
import { DIR, kafkaSide, weirSide } from './side.ts'

const POM = 'test/bench/peers/kafka/pom.xml'
const PORT = 19_392
const RESULTS = repoPath('test/bench/RESULTS.md')

function say(text: string): void {
  process.stderr.write(`${text}\n`)
}

async function main(): Promise<void> {
  const found = await findJars(POM)
  if ('missing' in found) throw new Error(`no Kafka to compare with: ${found.missing}`)
  const clients = new KafkaClients(found.classpath)
  const all = matches(clients)
  const only = process.env['ONLY']?.split(',') ?? [...all.keys()]
  const unknown = only.find((name) => !all.has(name))
  if (unknown !== undefined) throw new Error(`ONLY=${unknown}: the matches are ${[...all.keys()].join(', ')}`)
  const rounds = Number(process.env['ROUNDS'] ?? 3)
  if (!(rounds >= 1 && rounds <= 100)) throw new Error(`ROUNDS=${process.env['ROUNDS']} is not from 1 to 100`)

  // Leaving ends the nodes of both clusters, too.
  process.once('SIGINT', () => {
    process.exit(130)
  })
  rmSync(DIR, { recursive: true, force: true })
  mkdirSync(DIR, { recursive: true })
  await secureNodes(DIR, 'kafka', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 1)
  const kafka = new KafkaCluster(found.classpath, DIR, PORT, { certificate: `${DIR}/broker-1.pem` })
  say('starts both clusters')
  const cluster = await LocalCluster.start({
    controllers: 3,
    brokers: 3,
    port: 'free',
    logLevel: 'warn',
    // As Kafka has it, and Weir outside of `weir up`.
    brokerConfig: { 'offsets.topic.num.partitions': '50' }
  })
  try {
    await kafka.start()
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
    const sides = [kafkaSide(kafka, clients, `${DIR}/ca.pem`), weirSide(cluster, weir)] as const
    for (const side of sides) {
      say(`warms up ${side.name}`)
      await warmUp(clients, side)
    }
    const verdicts: Verdict[] = []
    for (const [name, match] of all) {
      if (!only.includes(name)) continue
      verdicts.push(...(await played(name, () => play(match, sides, rounds, say))))
      writeFileSync(RESULTS, document(verdicts))
    }
    await weir.close()
    process.stdout.write(`\n${tableOf(verdicts)}\n${conditions(rounds)}\n`)
  } finally {
    clients.close()
    await Promise.all([kafka.close(), cluster.close()])
    rmSync(DIR, { recursive: true, force: true })
  }
}

/** A match that fails is told as such; the others go on. */
async function played(name: string, run: () => Promise<Verdict[]>): Promise<Verdict[]> {
  try {
    return await run()
  } catch (error) {
    process.exitCode = 1
    say(`${name} FAILED: ${String(error)}`)
    return []
  }
}

const HEAD = ['what', 'unit', 'Kafka', 'Weir', 'Weir ÷ Kafka', 'goal', 'met']

function cells(verdict: Verdict): string[] {
  const { ceiling, ratio } = verdict
  const goal = 'least' in ratio ? `≥ ${ratio.least}` : `≤ ${ratio.most}`
  return [
    verdict.title,
    verdict.unit,
    spreadText(verdict.kafka),
    spreadText(verdict.weir),
    spreadText(verdict.measured),
    ceiling === undefined ? goal : `${goal}, and Weir ≤ ${ceiling}`,
    verdict.met ? 'yes' : 'no'
  ]
}

/** min / median / max. */
function spreadText({ min, median, max }: Spread): string {
  return [min, median, max].map((value) => String(Number(value.toPrecision(3)))).join(' / ')
}

function tableOf(verdicts: readonly Verdict[]): string {
  return table(HEAD, verdicts.map(cells))
}

/** Of one line: lines may come from different days. */
function conditions(rounds: number): string {
  return (
    `${new Date().toISOString().slice(0, 10)}, ${cpus().length} × ${cpus()[0]?.model ?? '?'}, ` +
    `Node ${process.version}, ${rounds} ${rounds === 1 ? 'round' : 'rounds'}`
  )
}

/** Lines of matches that were not played stay as they are. */
function document(verdicts: readonly Verdict[]): string {
  const row = (of: readonly string[]) => `| ${of.join(' | ')} |`
  const keyOf = (line: string) => line.split(' | ', 2).join()
  const old = existsSync(RESULTS) ? readFileSync(RESULTS, 'utf8').split('\n') : []
  const rows = new Map(
    old
      .filter((line) => line.startsWith('| '))
      .slice(2)
      .map((line) => [keyOf(line), line])
  )
  for (const verdict of verdicts) {
    const line = row([...cells(verdict), conditions(verdict.rounds)])
    rows.set(keyOf(line), line)
  }
  const head = [...HEAD, 'when']
  return (
    '# Weir beside Kafka\n\nWritten by `make bench-kafka`: the same unmodified Kafka clients against both, on one ' +
    'machine, in turn; Kafka 4.4.0; min / median / max; the other cluster idles meanwhile.\n\n' +
    [row(head), row(head.map(() => '---')), ...rows.values(), ''].join('\n')
  )
}

await main()
