// Tests nodes as they run in containers, configured only by environment variables and listening on wildcard addresses.
// The nodes run in a separate network namespace, so nothing listens on this machine's addresses.

import { expect } from 'chai'
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'

import { until } from '../../../../support/ledger.ts'
import { repoPath } from '../../../../support/paths.ts'
import { scratch } from '../../../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../../../support/timeouts.ts'

const CLI = fileURLToPath(new URL('../../../../../src/cli/main.js', import.meta.url))
/** Shell commands that create two networks. The controllers use the second network. */
const NETWORKS = `ip link set lo up && ip link add net2 type veth peer name net1 &&
  ip link set net1 up && ip link set net2 up && ip addr add 10.1.0.5/24 dev net1 &&
  ip addr add 10.2.0.5/24 dev net2 && ip addr add fd00::5/64 dev net2 nodad`

describe('a node without --config @slow', () => {
  const newDir = scratch('environment')
  for (const kind of ['broker', 'controller']) {
    it(`lists each missing ${kind} setting with its environment variable`, () => {
      const { status, stderr } = spawnSync(process.execPath, [CLI, kind], { env: { WEIR_NODE_ID: '1' } })
      expect(status).to.equal(2)
      expect(String(stderr)).to.contain('data.dir is missing').and.contain('WEIR_DATA_DIR').and.not.contain('NODE_ID')
    })
  }

  it('`weir quorum recover` reads the controller configuration from the environment', () => {
    const dir = newDir()
    const { stderr } = spawnSync(process.execPath, [CLI, 'quorum', 'recover', '--dry-run'], {
      env: {
        WEIR_NODE_ID: '1',
        WEIR_CLUSTER_ID: 'c',
        WEIR_DATA_DIR: dir,
        WEIR_LISTEN: '127.0.0.1:1',
        WEIR_CONTROLLERS: '1@127.0.0.1:1'
      }
    })
    expect(String(stderr)).to.contain(`data.dir ${dir} contains no metadata`)
  })
})

describe('nodes in a network namespace, configured by the environment @slow', function () {
  const newDir = scratch('container')
  const children: ChildProcess[] = []
  let enter: readonly string[]

  before(async function () {
    if (spawnSync('unshare', ['-rn', 'sh', '-c', NETWORKS]).status !== 0) this.skip()
    const holder = spawn('unshare', ['-rn', 'sh', '-c', `${NETWORKS} && echo ready && exec cat`])
    children.push(holder)
    await once(holder.stdout, 'data')
    enter = ['-t', String(holder.pid), '-U', '-n', '--preserve-credentials', process.execPath]
  })
  afterEach(() =>
    Promise.all(
      children.splice(1).map(async (child) => {
        if (child.kill('SIGKILL')) await once(child, 'close')
      })
    )
  )
  after(() => {
    children.pop()?.kill('SIGKILL')
  })

  async function start(kind: string, settings: Readonly<Record<string, string>>): Promise<string> {
    const child = spawn('nsenter', [...enter, CLI, kind], {
      env: {
        PATH: process.env['PATH'],
        WEIR_NODE_ID: '1',
        WEIR_CLUSTER_ID: 'c',
        WEIR_DATA_DIR: newDir(),
        ...settings
      }
    })
    children.push(child)
    let log = ''
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      log += chunk
    })
    const ready = kind === 'broker' ? '"state":"active"' : '"address"'
    await until(async () => (log.includes(ready) ? undefined : log), 20_000)
    return log
  }

  /**
   * Connects the SDK over loopback and connects kafkajs to `kafkaHost`. Returns the addresses advertised to each
   * client.
   */
  function advertised(kafkaHost: string): unknown {
    const script = `import { Kafka } from 'kafkajs'
      import { connect } from '${new URL('../../../../../src/client/index.js', import.meta.url).href}'
      const weir = await connect({ bootstrap: ['127.0.0.1:7201'] })
      await weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 1 })
      await weir.producer().send({ topic: 't', value: 'v' })
      const [{ address, httpAddress }] = (await weir.admin.describeCluster()).brokers
      const admin = new Kafka({ brokers: ['${kafkaHost}:9092'], logLevel: 0 }).admin()
      const [{ host }] = (await admin.describeCluster()).brokers
      await admin.fetchTopicOffsets('t')
      console.log(JSON.stringify([address, httpAddress, host]))
      process.exit()`
    const { stderr, stdout } = spawnSync('nsenter', [...enter, '--input-type=module', '-e', script], {
      cwd: repoPath('.'),
      encoding: 'utf8',
      timeout: PROCESS_TIMEOUT_MS
    })
    expect(stdout, stderr).not.to.equal('')
    return JSON.parse(stdout)
  }

  for (const [wildcard, controller, host] of [
    ['0.0.0.0', '10.2.0.5', '10.2.0.5'],
    ['[::]', '[fd00::5]', '[fd00::5]'],
    ['[::]', '10.2.0.5', '10.2.0.5'],
    ['0.0.0.0', '127.0.0.1', '10.1.0.5']
  ] as const) {
    it(`on ${wildcard} with a controller at ${controller}, the broker advertises ${host}`, async () => {
      const common = { WEIR_CONTROLLERS: `1@${controller}:7101` }
      await start('controller', { ...common, WEIR_LISTEN: `${wildcard}:7101` })
      const log = await start('broker', {
        ...common,
        WEIR_LISTEN: `${wildcard}:7201`,
        WEIR_KAFKA_LISTEN: `${wildcard}:9092`,
        WEIR_HTTP: `${wildcard}:7301`
      })
      // The broker advertises the address that the Kafka client connected to, even if no controller is on that network.
      const kafkaHost = wildcard === '[::]' ? '::ffff:10.1.0.5' : '10.1.0.5'
      expect(advertised('10.1.0.5')).to.deep.equal([`${host}:7201`, `${host}:7301`, kafkaHost])
      expect(log).to.contain(`"advertised":"${host}:7201"`).and.contain(`"advertised":"${host}:7301"`)
    })
  }
})
