// `make profile`: records CPU profiles of a broker while a Kafka client produces and consumes. Open the .cpuprofile
// files in .cache/profiles with Chrome DevTools or speedscope. NAME=text adds a prefix to the file names.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import type { LocalNode } from '../../../../src/cli/local/local-node.ts'
import { connect } from '../../../../src/client/index.ts'
import { NODE_FLAGS } from '../../../../src/lib/node/flags.ts'
import { findJars } from '../../../system/interop/jars.ts'
import { builtPath, repoPath } from '../../../support/paths.ts'
import { KafkaClients } from '../peers/kafka/clients.ts'
import { weirSide } from '../peers/kafka/compared-cluster.ts'

const POM = 'test/tools/bench/peers/kafka/pom.xml'
const DIR = repoPath('.cache/profiles')
const PARTITIONS = 6
const RECORDS = 300_000
const READ_TIMES = 4
const TUNED = ['acks=all', 'batch.size=131072', 'linger.ms=5']

async function main(): Promise<void> {
  const found = await findJars(POM)
  if ('missing' in found) throw new Error(`cannot install the Kafka clients: ${found.missing}`)
  const clients = KafkaClients.compile(found.classpath)
  const cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free', logLevel: 'warn' })
  try {
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
    const side = weirSide(cluster, weir)
    const produce = (records: number, properties: readonly string[]) =>
      clients.produce(side.bootstrap, 'profile', { records, bytes: 1_024, properties })
    await side.createTopic('profile', { partitions: PARTITIONS, replicas: 3, durability: 'fsync' })
    await produce(RECORDS / 5, TUNED)
    for (const [what, run] of [
      ['produce-defaults', () => produce(RECORDS / 2, ['acks=all'])],
      ['produce-128k', () => produce(RECORDS, TUNED)],
      [
        'consume',
        async () => {
          for (let time = 0; time < READ_TIMES; time++) {
            await clients.client('read', side.bootstrap, 'profile', String(RECORDS))
          }
        }
      ]
    ] as const) {
      await profiled(cluster.brokers[0]!, what, async () => {
        // The broker lost its leaderships in the restart. Wait until it has rejoined every ISR, then make it leader
        // again.
        const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: 'profile', partition }))
        const isWhole = async () =>
          (await weir.admin.describeTopic('profile')).partitions.every(({ isr }) => isr.length === 3)
        while (!(await isWhole())) await sleep(100)
        await weir.admin.electLeaders(partitions)
        await run()
      })
    }
    await weir.close()
  } finally {
    clients.close()
    await cluster.close()
  }
}

/** Restarts the broker under V8's CPU profiler, calls `run`, and then restarts the broker normally. */
async function profiled(broker: LocalNode, what: string, run: () => Promise<unknown>): Promise<void> {
  const file = `${[process.env['NAME'], what].filter(Boolean).join('-')}.cpuprofile`
  mkdirSync(DIR, { recursive: true })
  broker.expectExit()
  broker.kill('SIGTERM')
  await broker.exited
  const child = spawn(
    process.execPath,
    [
      ...NODE_FLAGS,
      '--cpu-prof',
      `--cpu-prof-dir=${DIR}`,
      `--cpu-prof-name=${file}`,
      builtPath('broker/main.ts'),
      '--config',
      broker.configFile
    ],
    { stdio: 'ignore' }
  )
  try {
    while (
      !(await fetch(`http://${broker.http}/health`).then(
        ({ ok }) => ok,
        () => false
      ))
    ) {
      if (child.exitCode !== null) throw new Error(`the profiled broker exited with ${child.exitCode}`)
    }
    await run()
  } finally {
    child.kill('SIGTERM')
    await once(child, 'exit')
  }
  await broker.start()
  await broker.ready()
  process.stdout.write(`${DIR}/${file}\n`)
}

await main()
