// Runs the commands and environments of the compose file in namespaces, and produces and consumes through them.

import { expect } from 'chai'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { until } from '../../support/ledger.ts'
import { repoPath } from '../../support/paths.ts'
import { Clients } from './clients.ts'
import { IMAGE, useContainerNetwork, type Container } from './container-network.ts'
import { requireNginx } from './nginx.ts'
import { pathOf, requirePrograms, run } from './programs.ts'

interface ComposeService {
  readonly entrypoint: readonly string[]
  readonly user: string
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly healthcheck: { readonly test: readonly string[] }
  readonly volumes: readonly { readonly source: string; readonly target: string }[]
  readonly ports: readonly { readonly host_ip: string; readonly published: string; readonly target: number }[]
}

async function readServices(
  context: Mocha.Context,
  ...overrides: readonly string[]
): Promise<readonly (readonly [string, ComposeService])[]> {
  requirePrograms(context, 'docker-compose')
  const files = ['compose.yaml', ...overrides].flatMap((name) => ['-f', repoPath('deploy', name)])
  const config = await run('docker-compose', [...files, 'config', '--format', 'json'])
  return Object.entries((JSON.parse(config) as { services: Record<string, ComposeService> }).services)
}

describe('the compose file', () => {
  it('has six nodes, and publishes ports only on loopback', async function () {
    const services = await readServices(this)
    expect(services).to.have.length(6)
    for (const [name, { ports }] of services) for (const port of ports) expect(port.host_ip, name).to.equal('127.0.0.1')
  })

  it('publishes gRPC only on request, on one loopback port', async function () {
    const published = async (...overrides: readonly string[]) =>
      (await readServices(this, ...overrides))
        .flatMap(([, { ports }]) => ports.filter(({ target }) => target === 7201))
        .map((port) => `${port.host_ip}:${port.published}`)
    expect(await published()).to.deep.equal([])
    expect(await published('compose.grpc.yaml')).to.deep.equal(['127.0.0.1:7201'])
  })
})

describe('the compose cluster', () => {
  const fixture = useContainerNetwork()

  async function startNodes(services: readonly (readonly [string, ComposeService])[]): Promise<Map<string, Container>> {
    const nodes = new Map<string, Container>()
    for (const [name, { command, environment, volumes }] of services) {
      const spec = {
        hosts: [name],
        command: [...IMAGE.entrypoint, ...command],
        env: environment,
        user: IMAGE.user,
        volumes: volumes.map(({ source, target }) => `${fixture.network.volume(source)}:${target}:rw`)
      }
      nodes.set(name, await fixture.network.start(spec))
    }
    return nodes
  }

  it('serves gRPC through one address, also after all brokers return with new addresses @slow', async function () {
    requirePrograms(this, 'grpcurl')
    const { prefix, loadStream } = requireNginx(this)
    const { network } = fixture
    const { entrypoint, user, volumes } = new Map(await readServices(this, 'compose.grpc.yaml')).get('grpc')!
    const nodes = await startNodes(await readServices(this))
    const config = join(network.volume('config'), 'nginx.conf')
    writeFileSync(config, loadStream + readFileSync(volumes[0]!.source, 'utf8').replace('127.0.0.11', '127.0.0.1:5353'))
    const dnsServer = 'node /opt/tests/dist/test/system/deploy/dns-server/main.js 5353'
    await network.start({
      hosts: ['grpc'],
      command: ['sh', '-c', `${dnsServer} & exec ${prefix}/sbin/${entrypoint.join(' ')}`],
      env: {},
      user,
      volumes: [
        `${network.volume('tmp')}:/tmp:rw`,
        `${prefix}:${prefix}:ro`,
        `${repoPath('.')}:/opt/tests:ro`,
        `${config}:${volumes[0]!.target}:ro`
      ]
    })
    const host = await network.startClient(['7201:grpc:7201'], [`${pathOf('grpcurl')}:/opt/grpcurl:ro`])
    await new Clients(host, '--bootstrap', 'broker-1:7201').weir('cluster health --wait 50s')
    await new Clients(host, '--bootstrap', 'broker-1:7201').weir('topic create events')
    const request = '{"topic": "events", "records": [{"value": "aGk="}]}'
    const command = ['/opt/grpcurl', '-plaintext', '-d', request, '127.0.0.1:7201', 'weir.v1.Records/Publish']
    const publish = () => host.exec(command).then(() => undefined, String)
    await until(publish)
    for (const name of ['broker-1', 'broker-2', 'broker-3']) {
      await nodes.get(name)!.stop('SIGKILL')
      await network.start(nodes.get(name)!.spec)
    }
    await until(publish)
  })

  it('serves its network and the host, also after nodes return with new addresses @slow', async function () {
    const services = await readServices(this)
    const nodes = await startNodes(services)
    const published = services.flatMap(([name, { ports }]) => ports.map((port) => ({ name, ...port })))
    const host = await fixture.network.startClient(
      published.map((port) => `${port.published}:${port.name}:${port.target}`)
    )
    for (const [name, { healthcheck }] of services) {
      await until(
        () =>
          nodes
            .get(name)!
            .exec(healthcheck.test.slice(1))
            .then(() => undefined, String),
        60_000
      )
    }
    const clients = new Clients(await fixture.network.startClient(), '--bootstrap', 'broker-1:7201')
    await clients.createTopic()
    await clients.exchange(['-b', 'localhost:9092'], host)
    expect(await host.exec(['kcat', '-b', 'localhost:9092', '-L'])).to.not.include('broker-1')

    for (const name of ['broker-1', 'controller-1']) {
      await nodes.get(name)!.stop('SIGKILL')
      await fixture.network.start(nodes.get(name)!.spec)
    }
    await clients.weir('cluster health --wait 50s')
    await clients.exchange(['-b', 'broker-1:19092'])
  })
})
