// Tests how the address and the security of the schema registry's port are chosen.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { withRegistryPorts } from '../../../../../src/cli/local/local-ports.ts'
import { planProcesses } from '../../../../../src/cli/supervisor/host-plan.ts'
import { loadConfig } from '../../../../../src/lib/config/config.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../../../../src/lib/config/keys.ts'
import { PortReservations } from '../../../../../src/lib/os/port-reservations.ts'
import { listenForSockets } from '../../../../../src/lib/os/sockets.ts'
import { registrySettings } from '../../../../../src/web/registry/gateway/settings.ts'

const CONFIG = loadConfig(BROKER_KEYS, 'broker', {
  flags: { 'node.id': '1', 'cluster.id': 'c', listen: 'b:7201', 'data.dir': '/d', controllers: '1@c:7101' }
})

describe("the settings of the schema registry's port", () => {
  const cases: [Partial<BrokerConfig>, string, boolean][] = [
    [{}, 'none', true],
    [{ 'tls.mode': 'used', 'kafka.security': 'SSL:PLAINTEXT' }, 'none', true],
    [{ 'kafka.security': 'A:PLAINTEXT,B:SASL_PLAINTEXT' }, 'any', true],
    [{ 'tls.mode': 'accepted', 'kafka.security': 'A:SSL,B:SASL_SSL' }, 'any', false],
    [{ 'tls.mode': 'used', 'kafka.security': 'A:SSL' }, 'certificate', false],
    [{ 'tls.mode': 'required', 'kafka.security': 'A:SASL_PLAINTEXT' }, 'certificate', false],
    [{ 'tls.mode': 'required', 'tls.client.auth': 'none' }, 'any', false]
  ]
  for (const [config, authentication, allowsPlain] of cases) {
    it(`use the authentication "${authentication}" with ${JSON.stringify(config)}`, () => {
      const settings = registrySettings({ ...CONFIG, 'tls.cert.file': 'node.pem', ...config }, 'b:7201')
      expect(settings).to.include({ authentication, allowsPlain })
      expect(settings.tls?.cert === 'node.pem', 'dials as a node').to.equal(config['tls.mode'] === 'required')
    })
  }

  it('give each process of a host its own port', () => {
    const planned = planProcesses({ ...CONFIG, 'schema.registry.listen': 'b:8081' }, 2, 1_000)
    expect(planned.map((config) => config['schema.registry.listen'])).to.deep.equal(['b:8081', 'b:9081'])
  })

  it('replace the usual port of a local cluster only if it is in use', async () => {
    const reservations = new PortReservations()
    const port = await reservations.reserve()
    const plan = { controllers: [], brokers: [{ grpc: 1, http: 2, kafka: 3 }] }
    const choose = async () =>
      (await withRegistryPorts(plan, { base: port - 981, bind: '127.0.0.1' }, reservations)).brokers[0]!.registry
    expect(await choose()).to.equal(port)
    const other = await listenForSockets(`127.0.0.1:${port}`, noop)
    const replacement = await choose()
    await Promise.all([other.close(0), reservations.release()])
    expect(replacement).to.be.a('number').and.not.equal(port)
  })
})
