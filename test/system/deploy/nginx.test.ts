// Calls a cluster with grpcurl through nginx, which has the configuration of the manual or of the compose file.

import { expect } from 'chai'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { parseProtos } from '../../../src/lib/rpc/proto-files.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { secureCluster } from '../../support/secure-cluster.ts'
import { codeBlocks } from '../docs/markdown.ts'
import { read } from '../docs/pages.ts'
import { killChild, startChild } from '../interop/child-processes.ts'
import { requireNginx } from './nginx.ts'
import { requirePrograms, run } from './programs.ts'

const NGINX_DEFAULT_TIMEOUT_MS = 60_000
const VALUE = 'aGk='
const LARGE_VALUES = Array.from({ length: 6 }, () => Buffer.alloc(500_000).toString('base64'))

describe('gRPC through nginx', () => {
  const newDir = scratch('nginx')
  const ports = new PortReservations()
  const children: ReturnType<typeof startChild>[] = []
  let loadStream: string
  let address: string

  before(function () {
    requirePrograms(this, 'grpcurl')
    loadStream = requireNginx(this).loadStream
  })
  const fixture = useCluster({ controllers: 1 })
  beforeEach(async () => {
    address = `127.0.0.1:${await ports.reserve()}`
  })
  afterEach(() => {
    for (const child of children.splice(0)) killChild(child)
  })
  after(() => ports.release())

  async function startNginx(config: string, flags = ['-plaintext']): Promise<void> {
    const dir = newDir()
    mkdirSync(join(dir, 'var/tmp/nginx'), { recursive: true })
    // Under root, nginx would switch to the group `nobody`, which Debian lacks.
    writeFileSync(join(dir, 'nginx.conf'), (process.getuid!() === 0 ? 'user nobody nogroup;' : '') + config)
    children.push(startChild('nginx', ['-e', 'stderr', '-p', dir, '-c', 'nginx.conf'], { stdio: 'inherit' }))
    await until(() => run('grpcurl', [...flags, address, 'list']).then(() => undefined, String))
  }

  async function startRecipe(topic: string): Promise<void> {
    await fixture.weir.admin.createTopic({ name: topic, partitions: 3 })
    const addresses = [address, ...fixture.cluster.bootstrap]
    const [recipe] = codeBlocks(read('docs/grpc-proxies.md'), 'nginx')
    const http = recipe!.replaceAll(/127\.0\.0\.1:720(\d)/g, (_, index: string) => addresses[Number(index)]!)
    await startNginx(`daemon off; pid nginx.pid; error_log stderr crit; events {} http { access_log off; ${http} }`)
  }

  async function publish(topic: string, values: readonly string[], flags = ['-plaintext']): Promise<void> {
    const request = JSON.stringify({ topic, records: values.map((value) => ({ value })) })
    const response = await run('grpcurl', [...flags, '-d', '@', address, 'weir.v1.Records/Publish'], request)
    expect(JSON.parse(response)).to.have.property('positions').with.length(values.length)
  }

  it("runs the guide's grpcurl commands, and passes large calls while a broker is down", async () => {
    await startRecipe('orders')
    const commands = codeBlocks(read('docs/grpc.md'), 'sh').find((block) => block.startsWith('grpcurl'))!
    expect(await run('sh', ['-ec', commands.replaceAll('127.0.0.1:7201', address)])).to.include(VALUE)
    await fixture.cluster.broker(1).kill()
    for (let call = 0; call < 3; call++) await publish('orders', LARGE_VALUES)
  })

  it('keeps an idle subscriber and an idle worker connected @slow', async () => {
    await startRecipe('idle')
    const streams = ['Records/Subscribe', 'Queues/Work'].map((method, index) => {
      const child = startChild('grpcurl', ['-plaintext', '-d', '@', address, `weir.v1.${method}`])
      children.push(child)
      child.stdin!.write(JSON.stringify({ open: { topics: ['idle'], group: `group-${index}` } }))
      const stream = { output: `${method}: ` }
      for (const pipe of [child.stdout!, child.stderr!]) pipe.on('data', (bytes) => (stream.output += String(bytes)))
      return stream
    })
    await sleep(NGINX_DEFAULT_TIMEOUT_MS + 10_000)
    await publish('idle', [VALUE])
    await until(() => Promise.resolve(streams.find(({ output }) => !output.includes(VALUE))?.output))
  })

  it('keeps a group member connected while it does not read @slow', async () => {
    await startRecipe('backlog')
    await publish('backlog', LARGE_VALUES)
    // gRPC libraries read ahead by varying amounts, whereas a plain HTTP/2 stream has a fixed window.
    const session = connect(`http://${address}`)
    try {
      const stream = session.request({
        ':method': 'POST',
        ':path': '/weir.v1.Records/Subscribe',
        'content-type': 'application/grpc',
        te: 'trailers'
      })
      let outcome: unknown
      stream
        .on('trailers', (trailers: Record<string, unknown>) => (outcome = trailers['grpc-status']))
        .on('error', (error: Error) => (outcome = error))
      const open = { topics: ['backlog'], group: 'busy' }
      const message = parseProtos().lookupType('SubscribeRequest').encode({ open }).finish()
      stream.write(Buffer.from([0, 0, 0, 0, message.length, ...message]))
      await sleep(NGINX_DEFAULT_TIMEOUT_MS + 10_000)
      expect((await buffer(stream.end())).length).to.be.above(3_000_000)
      expect(outcome).to.equal('0')
    } finally {
      session.destroy()
    }
  })

  it("passes TLS and a client certificate through the compose file's proxy", async () => {
    const secure = await secureCluster(newDir())
    await using cluster = secure.cluster
    await secure.restart()
    await using weir = await secure.asAdmin()
    await weir.admin.createTopic({ name: 'secret' })
    const config = read('deploy/nginx.conf')
      .replace('/tmp/', '')
      .replace(/resolver .*/, '')
      .replace('listen 7201', `listen ${address}`)
      .replaceAll(/broker-\d:7201 resolve/g, cluster.bootstrap[0]!)
    const flags = ['-cacert', secure.ca, '-cert', secure.adminCert, '-key', secure.adminCert]
    await startNginx(loadStream + config, flags)
    await publish('secret', [VALUE], flags)
  })
})
