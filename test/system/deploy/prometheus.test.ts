// A real Prometheus scrapes a cluster under load. Checks the dashboard's queries and the metrics in the alert rules.

import { expect } from 'chai'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { makeTempDir } from '../../support/paths.ts'
import { ALERTS_FILE, alertRules, dashboardQueries } from './monitoring-files.ts'
import { requirePrograms } from './programs.ts'

const WAIT_MS = 60_000
/** These metrics have series only while a disk is faulty. */
const FAULT_METRICS = ['weir_log_cleaner_failing', 'weir_log_damaged_records']

interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [number, string]
}

describe('Prometheus', () => {
  const ports = new PortReservations()
  const stop = new AbortController()
  let dir: ReturnType<typeof makeTempDir> | undefined
  let cluster: LocalCluster | undefined
  let source: LocalCluster | undefined
  let weir: Weir | undefined
  let prometheus: ChildProcess | undefined
  let load: Promise<void> | undefined
  let address: string

  async function api<T>(path: string, parameters: Record<string, string> = {}): Promise<T> {
    const response = await fetch(`http://${address}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`)
    if (!response.ok) throw new Error(`${JSON.stringify(parameters)}: ${await response.text()}`)
    return ((await response.json()) as { data: T }).data
  }
  async function query(expr: string): Promise<readonly Sample[]> {
    const { result } = await api<{ result: Sample[] }>('query', { query: expr })
    return result.filter(({ value }) => value[1] !== 'NaN')
  }
  async function untilAllReturnData(expressions: readonly string[]): Promise<void> {
    let left = expressions
    await until(async () => {
      const results = await Promise.all(left.map(query))
      left = left.filter((_, index) => results[index]!.length === 0)
      return left.length === 0 ? undefined : `no data for:\n${left.join('\n')}`
    }, WAIT_MS)
  }

  before(async function () {
    requirePrograms(this, 'prometheus')
    dir = makeTempDir('prometheus')
    cluster = await LocalCluster.start({
      controllers: 3,
      brokers: 3,
      port: 'free',
      bucket: { url: `file://${dir.path}/bucket` }
    })
    const targets = [...cluster.controllers, ...cluster.brokers].map(({ http }) => http)
    const config = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [ALERTS_FILE],
      scrape_configs: [{ job_name: 'test', static_configs: [{ targets }] }]
    }
    writeFileSync(join(dir.path, 'prometheus.yml'), JSON.stringify(config))
    address = `127.0.0.1:${await ports.reserve()}`
    const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=data', `--web.listen-address=${address}`]
    prometheus = spawn('prometheus', flags, { cwd: dir.path, stdio: 'ignore' })
    weir = await connect({ bootstrap: cluster.bootstrap })
    const configs = { 'min.insync.replicas': '3' }
    await weir.admin.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 })
    await weir.admin.createTopic({ name: 'strict', assignment: [[1, 2, 3]], configs })
    await weir.admin.createTopic({ name: 'single', assignment: [[3]] })
    source = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free' })
    const sourceClient = await connect({ bootstrap: source.bootstrap })
    await sourceClient.admin.createTopic({ name: 'mirrored', partitions: 1, replicationFactor: 1 })
    await sourceClient.close()
    await weir.admin.createMirror({ name: 'old', source: { bootstrap: source.kafkaBootstrap }, replicationFactor: 3 })
    load = runLoad(weir, cluster.kafkaBootstrap[0]!, stop.signal)
    await until(() => query('up').then(() => undefined, String), WAIT_MS)
  })

  after(async () => {
    stop.abort()
    await Promise.allSettled([load])
    await weir?.close()
    if (prometheus?.kill('SIGKILL') === true) await once(prometheus, 'exit')
    await cluster?.close()
    await source?.close()
    await ports.release()
    dir?.remove()
  })

  it('returns data for every query of the dashboard', async () => {
    const queries = dashboardQueries().map(({ expr }) =>
      expr.replaceAll('$job', 'test').replaceAll('$__rate_interval', '1m')
    )
    expect(queries.length).to.be.above(40)
    await untilAllReturnData(queries)
    await untilAllReturnData([
      'count(weir_node_info) == 6',
      'rate(weir_requests_total{protocol="kafka", api="Metadata"}[1m]) > 0',
      'rate(weir_topic_fetched_bytes_total{topic="orders"}[1m]) > 0',
      'rate(weir_transactions_committed_total[1m]) > 0'
    ])
  })

  it('has every metric that the alerts use, and evaluates all rules', async () => {
    const names = new Set(alertRules().flatMap(({ expr }) => expr.match(/\bweir_\w+/g) ?? []))
    await untilAllReturnData([...names].filter((name) => !FAULT_METRICS.includes(name)))
    expect(await api<object>('metadata')).to.include.keys(FAULT_METRICS)
    await until(async () => {
      const { groups } = await api<{ groups: { rules: { health: string }[] }[] }>('rules')
      const rules = groups.flatMap((group) => group.rules)
      expect(rules).to.have.length(alertRules().length)
      const failing = rules.filter(({ health }) => health !== 'ok')
      return failing.length === 0 ? undefined : JSON.stringify(failing)
    }, WAIT_MS)
  })

  it('raises the alerts for a broker and an active controller that are killed', async () => {
    stop.abort()
    await load
    const raised = ['PartitionsOffline', 'PartitionsUnderMinIsr', 'PartitionsUnderReplicated', 'BrokerFenced']
    raised.push('NodeDown', 'ControllerDown', 'QuorumAtRisk')
    const pending = (name: string) => `ALERTS{alertname="Weir${name}"}`
    await untilAllReturnData(raised.map((name) => `absent(${pending(name)})`))
    const { controllerId } = await weir!.admin.describeCluster()
    for (const node of [cluster!.brokers[2]!, cluster!.controllers[controllerId - 1]!]) node.kill('SIGKILL')
    await untilAllReturnData([
      ...raised.map(pending),
      'count(weir_cluster_partitions) == 1',
      'weir_cluster_leaderless_partitions == 1',
      `weir_quorum_member_up{controller="${controllerId}"} == 0`
    ])
  })
})

/** Runs transactions, a consumer group, a queue and failing Kafka requests until `signal` is aborted. */
async function runLoad(weir: Weir, kafkaAddress: string, signal: AbortSignal): Promise<void> {
  const kafka = await KafkaClient.connect(kafkaAddress)
  const producer = weir.producer({ transactionalId: 'load' })
  const consumer = weir.consumer({ group: 'billing', topics: ['orders'], autoCommit: false })
  const worker = weir.worker({ group: 'mail', topics: ['orders'] }, () => undefined)
  try {
    while (!signal.aborted) {
      await producer.transaction(async (transaction) => {
        await transaction.send({ topic: 'orders', value: 'x'.repeat(1_000) })
      })
      if ((await consumer.poll(100)).length > 0) await consumer.commit()
      await kafka.send(metadata, 4, { topics: [{ name: 'missing' }], allowAutoTopicCreation: false })
      await sleep(50)
    }
  } finally {
    kafka.close()
    await Promise.all([producer.close(), consumer.close(), worker.close()])
  }
}
