// `make bench-mirror`: copies from one Kafka node into three Weir brokers, with a mirror and with MirrorMaker 2. Each copy
// gets a new Weir cluster. The table is printed and saved in .cache/bench-mirror.txt.
//
// SMOKE=1 only checks that the benchmark works. ONLY=plain,events,topics selects its parts.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { table } from '../../../../src/cli/output/table.ts'
import { connect } from '../../../../src/client/index.ts'
import { repoPath } from '../../../support/paths.ts'
import { classpathOf, KAFKA_POM } from '../peers/kafka/classpath.ts'
import { KafkaClients } from '../peers/kafka/clients.ts'
import { KafkaCluster } from '../peers/kafka/kafka-cluster.ts'
import { IS_SMOKE, reduced, selectBenchmarks } from '../peers/kafka/options.ts'
import { currentOrigin, formatNumber } from '../peers/kafka/results.ts'
import { flushPageCache } from '../peers/kafka/topics.ts'
import { startMirror, startMirrorMaker, type MirrorBench } from './copiers.ts'
import { measureBacklog, measureLag, measureManyTopics, PARTITIONS } from './measurements.ts'

const DIR = repoPath('.cache/bench-mirror')
const PORT = 19_592
const BUDGET_MIB = 512
/** A size of 0 selects the JSON events of Load.java. */
const BACKLOGS = {
  plain: { title: '1 KiB records', records: 1_500_000, bytes: 1024, compression: 'none' },
  events: { title: 'lz4 events', records: 8_000_000, bytes: 0, compression: 'lz4' }
}

type SourceSide = Pick<MirrorBench, 'dir' | 'source' | 'clients'>

async function withWeir<T>(side: SourceSide, title: string, use: (bench: MirrorBench) => Promise<T>): Promise<T> {
  const cluster = await LocalCluster.start({
    controllers: 3,
    brokers: 3,
    port: 'free',
    logLevel: 'warn',
    temporaryRoot: DIR,
    brokerConfig: { 'memory.budget.bytes': String(BUDGET_MIB * 2 ** 20) }
  })
  const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
  try {
    await flushPageCache()
    const result = await use({ ...side, cluster, weir })
    process.stderr.write(`[${Math.round(performance.now() / 1000)} s] ${title}: ${JSON.stringify(result)}\n`)
    return result
  } finally {
    await weir.close()
    cluster.killAll()
    await cluster.close()
  }
}

async function compare(side: SourceSide, topic: keyof typeof BACKLOGS): Promise<string[][]> {
  const { clients, source } = side
  const { bytes, compression, title } = BACKLOGS[topic]
  const records = reduced(BACKLOGS[topic].records)
  const classpath = await classpathOf('test/system/interop/clients/java-mirror/pom.xml')
  const create = async (name: string) => {
    await clients.client('create', source, name, String(PARTITIONS), '1')
    await clients.client('await', source, name)
    return name
  }
  await clients.client(
    'fill',
    source,
    await create(topic),
    String(records),
    `bytes=${bytes}`,
    `compression.type=${compression}`
  )
  const run = (name: 'mm2' | 'mirror') =>
    withWeir(side, `${title}, ${name}`, async (bench) => {
      const live = topic === 'plain' ? await create(`live-${name}`) : undefined
      const topics = live === undefined ? [topic] : [topic, live]
      const copier =
        name === 'mirror' ? await startMirror(bench, topics) : startMirrorMaker(bench, classpath, topics, compression)
      try {
        const backlog = await measureBacklog(bench, copier, topic, records)
        return { ...backlog, lagMs: live === undefined ? NaN : await measureLag(bench, live) }
      } finally {
        await copier.stop()
      }
    })
  const theirs = await run('mm2')
  const ours = await run('mirror')
  const row = (label: string, key: keyof typeof ours, goal: string) => [
    label,
    ...[theirs[key], ours[key], ours[key] / theirs[key]].map(formatNumber),
    goal
  ]
  return [
    row(`backlog of ${title}, records/s`, 'rate', 'ratio ≥ 3'),
    row('CPU s of Weir and the copier per million', 'cpuPerMillion', 'ratio ≤ 0.3'),
    ...(topic === 'plain' ? [row('live lag at p99, ms', 'lagMs', '≤ 1,000')] : [])
  ]
}

async function manyTopics(side: SourceSide): Promise<string[][]> {
  const { copySeconds, peakMib, promoted, promoteSeconds, topics } = await withWeir(
    side,
    'many topics',
    measureManyTopics
  )
  const row = (label: string, value: number, goal = '') => [label, '', formatNumber(value), '', goal]
  return [
    row(`copying ${topics} topics, s`, copySeconds),
    row('peak RSS of a broker, MiB', peakMib, `≤ ${BUDGET_MIB}`),
    row(`promoting ${promoted} partitions, s`, promoteSeconds, '≤ 5')
  ]
}

async function main(): Promise<void> {
  const parts = ['plain', 'events', 'topics'] as const
  const selected = selectBenchmarks(new Map(parts.map((part) => [part, {}])), process.env['ONLY'] ?? '*', 1)
  const classpath = await classpathOf(KAFKA_POM)
  // Exiting through process.exit runs the exit handlers that kill all nodes.
  process.on('SIGINT', () => process.exit(130))
  rmSync(DIR, { recursive: true, force: true })
  mkdirSync(DIR, { recursive: true })
  const clients = KafkaClients.compile(classpath)
  const settings = { 'broker.session.timeout.ms': '120000' }
  const kafka = new KafkaCluster(classpath, DIR, PORT, { nodes: 1, heapMib: 1_024, isMeasured: !IS_SMOKE, settings })
  try {
    await kafka.start()
    const side = { dir: DIR, source: kafka.bootstrap, clients }
    const rows: string[][] = []
    for (const part of parts.filter((one) => selected.has(one))) {
      rows.push(...(await (part === 'topics' ? manyTopics(side) : compare(side, part))))
    }
    const { code, machine } = currentOrigin()
    const text = `${code} on ${machine}\n${table(['measurement', 'MirrorMaker 2', 'mirror', 'ratio', 'goal'], rows)}\n`
    process.stdout.write(text)
    if (!IS_SMOKE) writeFileSync(`${DIR}.txt`, text)
  } finally {
    clients.close()
    await kafka.stop('SIGKILL')
    rmSync(DIR, { recursive: true, force: true })
  }
}

await main()
