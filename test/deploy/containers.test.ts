// Starts the commands and environments of the image, the compose file and the Helm chart in namespaces, and produces
// and consumes through them with the SDK and with a Kafka client.

import { expect } from 'chai'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { until } from '../support/ledger.ts'
import { repoPath } from '../support/paths.ts'
import { ContainerNetwork, IMAGE, requireNamespaces, type Container } from './container-network.ts'
import { ofKind, podsOf, render, type Pod } from './helm-chart.ts'
import { requirePrograms, run } from './programs.ts'

const WAIT_MS = 60_000

interface ComposeService {
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly healthcheck: { readonly test: readonly string[] }
  readonly volumes: readonly { readonly source: string; readonly target: string }[]
  readonly ports: readonly { readonly host_ip: string; readonly published: string; readonly target: number }[]
}

/** Writes and reads one topic with `weir`, which uses the SDK, and with kcat. */
class Clients {
  readonly #container: Container
  readonly #weirOptions: readonly string[]
  readonly #written: string[] = []

  constructor(container: Container, ...weirOptions: readonly string[]) {
    this.#container = container
    this.#weirOptions = [...weirOptions, '--timeout', '30s']
  }

  weir(args: string, input?: string): Promise<string> {
    return this.#container.exec(['weir', ...args.split(' '), ...this.#weirOptions], input)
  }

  /** Creates a topic that accepts writes only if all three brokers replicate it, and of which each leads a part. */
  async createTopic(): Promise<void> {
    await this.weir('topic create events --partitions 3 --replication-factor 3 --config min.insync.replicas=3')
  }

  /** Produces with both clients, and checks that each reads all that was ever written. kcat runs in `from`. */
  async exchange(kcatOptions: readonly string[], from = this.#container): Promise<void> {
    const kcat = (args: string, input?: string) =>
      from.exec(['kcat', ...kcatOptions, '-m', '30', '-t', 'events', ...args.split(' ')], input)
    const records = () => {
      const values = Array.from({ length: 20 }, (_, index) => `record-${this.#written.length + index}`)
      this.#written.push(...values)
      return values.map((value) => `${value}:${value}\n`).join('')
    }
    await Promise.all([
      this.weir('produce events --key-separator :', records()),
      kcat('-P -K : -X enable.idempotence=true', records())
    ])
    const read = await Promise.all([this.weir('consume events --from start --until end --print %v'), kcat('-C -e -q')])
    for (const lines of read) expect(lines.trim().split('\n')).to.have.members(this.#written)
  }
}

/** Requests `url` from within `container` until the status is 200, and resolves with the body. */
async function get(container: Container, url: string): Promise<string> {
  // Like the kubelet, this client does not verify the server's certificate.
  const script = `
    const url = process.argv[1], retry = () => setTimeout(get, 100)
    const get = () => require(url.split(':')[0]).get(url, { rejectUnauthorized: false }, (response) =>
      response.statusCode === 200 ? response.pipe(process.stdout) : (response.resume(), retry())).on('error', retry)
    get()`
  return container.exec(['node', '-e', script, url])
}

describe('containers', () => {
  let network: ContainerNetwork
  before(function () {
    requireNamespaces(this)
  })
  beforeEach(async () => {
    network = await ContainerNetwork.create()
  })
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') console.log(network.logs())
    await network.close()
  })

  async function startSingle(env: Record<string, string> = {}, ...options: readonly string[]): Promise<Container> {
    const container = await network.start({
      hosts: ['weir'],
      command: [...IMAGE.entrypoint, ...IMAGE.command, ...options],
      env,
      user: IMAGE.user,
      volumes: [`${network.volume('data')}:${IMAGE.volume}:rw`]
    })
    await until(() => Promise.resolve(container.output.includes('ready in') ? undefined : 'not ready'), WAIT_MS)
    return container
  }

  it("the image's default command serves a development cluster behind mapped ports", async () => {
    const first = await startSingle()
    expect(first.output).to.include('anyone who can reach the ports on 0.0.0.0 has full access')
    const host = await network.startClient(IMAGE.ports.map((port) => `${port}:weir:${port}`))
    const clients = new Clients(host)
    await clients.createTopic()
    await clients.exchange(['-b', 'localhost:9092'])
    expect(await get(host, 'http://localhost:7301/metrics')).to.include('weir_node_ready 1')
    expect(await get(host, 'http://localhost:7301/console/')).to.include('/console/assets/')
    expect(JSON.parse(await get(host, 'http://localhost:7301/console/api/session'))).to.include({ readOnly: true })
    // The clients must not have learned the container's own address, which a port mapping does not expose.
    expect(await host.exec(['kcat', '-b', 'localhost:9092', '-L']))
      .to.include('127.0.0.1:9094')
      .and.not.include(first.ip)
    expect(await first.stop('SIGTERM')).to.equal(0)

    // A new container with the same volume serves other containers under its name.
    await startSingle({ WEIR_CONSOLE_MODE: 'read-write' }, '--advertise', 'weir')
    const neighbor = await network.startClient()
    await neighbor.exec(['weir', 'cluster', 'health', '--wait', '50s', '--bootstrap', 'weir:7201'])
    await clients.exchange(['-b', 'weir:9092'], neighbor)
    expect(JSON.parse(await get(neighbor, 'http://weir:7301/console/api/session'))).to.include({ readOnly: false })
  })

  it('the compose file serves its network and the host, also after nodes return with new addresses', async function () {
    requirePrograms(this, 'docker-compose')
    const config = await run('docker-compose', ['-f', repoPath('deploy/compose.yaml'), 'config', '--format', 'json'])
    const services = Object.entries((JSON.parse(config) as { services: Record<string, ComposeService> }).services)
    expect(services).to.have.length(6)
    const nodes = new Map<string, Container>()
    for (const [name, { command, environment, volumes }] of services) {
      const spec = {
        hosts: [name],
        command: [...IMAGE.entrypoint, ...command],
        env: environment,
        user: IMAGE.user,
        volumes: volumes.map(({ source, target }) => `${network.volume(source)}:${target}:rw`)
      }
      nodes.set(name, await network.start(spec))
    }
    const published = services.flatMap(([name, { ports }]) => ports.map((port) => ({ name, ...port })))
    expect(published.filter((port) => port.host_ip !== '127.0.0.1')).to.deep.equal([])
    const host = await network.startClient(published.map((port) => `${port.published}:${port.name}:${port.target}`))
    for (const [name, { healthcheck }] of services) {
      await until(
        () =>
          nodes
            .get(name)!
            .exec(healthcheck.test.slice(1))
            .then(() => undefined, String),
        WAIT_MS
      )
    }
    const clients = new Clients(await network.startClient(), '--bootstrap', 'broker-1:7201')
    await clients.createTopic()
    await clients.exchange(['-b', 'localhost:9092'], host)
    expect(await host.exec(['kcat', '-b', 'localhost:9092', '-L'])).to.not.include('broker-1')

    for (const name of ['broker-1', 'controller-1']) {
      await nodes.get(name)!.stop('SIGKILL')
      await network.start(nodes.get(name)!.spec)
    }
    await clients.weir('cluster health --wait 50s')
    await clients.exchange(['-b', 'broker-1:19092'])
  })

  function probe(from: Container, pod: Container, kind: 'startupProbe' | 'readinessProbe'): Promise<string> {
    const { container } = pod.spec as Pod
    const { path, port, scheme } = container[kind].httpGet
    const { containerPort } = container.ports.find(({ name }) => name === port)!
    return get(from, `${scheme.toLowerCase()}://${pod.ip}:${containerPort}${path}`)
  }

  /** Issues certificates as the manual describes, and fills the two Secrets. */
  async function createSecrets(client: Container, pods: readonly Pod[]): Promise<void> {
    const addresses = (role: string, port: number) =>
      pods.flatMap(({ command, hosts }) => (command.includes(role) ? [`${hosts[0]}:${port}`] : [])).join(',')
    await client.exec([
      ...['weir', 'secure', 'init', '/certificates', '--cluster-id', 'weir'],
      ...['--controllers', addresses('controller', 7101), '--brokers', addresses('broker', 7201)],
      ...['--kafka', 'weir.streams.svc.cluster.local:9092']
    ])
    for (const role of ['controller', 'broker']) {
      const secret = network.volume(`${role}-tls`)
      for (const file of ['ca.pem', `${role}-1.pem`, `${role}-2.pem`, `${role}-3.pem`]) {
        copyFileSync(join(network.volume('certificates'), file), join(secret, file))
      }
      // This is the effect of the volume's defaultMode and the pod's fsGroup.
      await run('sh', ['-c', 'chown 0:1000 "$0"/* && chmod 440 "$0"/*', secret])
    }
  }

  for (const hasTls of [false, true]) {
    it(`the Helm chart ${hasTls ? 'with' : 'without'} TLS starts, and its pods can be replaced`, async function () {
      requirePrograms(this, 'helm')
      const tls = ['tls.enabled=true', 'tls.controllerSecret=controller-tls', 'tls.brokerSecret=broker-tls']
      const resources = await render(...(hasTls ? tls : []))
      for (const { metadata, data } of ofKind(resources, 'ConfigMap')) {
        for (const [file, text] of Object.entries(data)) writeFileSync(join(network.volume(metadata.name), file), text)
      }
      const specs = podsOf(resources, (name) => network.volume(name))
      const client = await network.startClient([], [`${network.volume('certificates')}:/certificates:rw`])
      if (hasTls) await createSecrets(client, specs)

      // A broker passes its startup probe although no controller exists yet. The Service's name leads to it.
      const service = 'weir.streams.svc.cluster.local'
      const pods = [await network.start({ ...specs.at(-1)!, hosts: [...specs.at(-1)!.hosts, service] })]
      await probe(client, pods[0]!, 'startupProbe')
      for (const spec of specs.slice(0, -1)) pods.push(await network.start(spec))
      await Promise.all(pods.map((pod) => probe(client, pod, 'readinessProbe')))
      const credentials = hasTls ? ['--client', '/certificates/clients/admin.json'] : []
      const clients = new Clients(client, '--bootstrap', `${service}:7201`, ...credentials)
      const kcat = [...(hasTls ? ['-F', '/certificates/clients/admin.conf'] : []), '-b', `${service}:9092`]
      await clients.createTopic()
      await clients.exchange(kcat)
      if (hasTls) {
        const anonymous = client.exec(['weir', 'topic', 'list', '--bootstrap', `${service}:7201`, '--timeout', '1s'])
        expect(
          await anonymous.then(
            () => 'served',
            () => 'rejected'
          )
        ).to.equal('rejected')
      }

      // Replace the first broker and all controllers as a rolling update does. Each gets a new IP address.
      for (const pod of pods.slice(0, 4)) {
        const preStop = (pod.spec as Pod).container.lifecycle?.preStop.exec.command
        if (preStop !== undefined) await pod.exec(preStop)
        expect(await pod.stop('SIGTERM')).to.equal(0)
        await probe(client, await network.start(pod.spec), 'readinessProbe')
      }
      await clients.weir('cluster health --wait 50s')
      await clients.exchange(kcat)
    })
  }
})
