// Runs the chart as a subchart with build metadata in its version, on an IPv6-only network, and replaces its CA.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import { RELEASE_VERSION } from '../../../src/lib/base/release.ts'
import { CORE } from './control-plane.ts'
import { CREATE_CA, issueCommands, LEAF } from './issuer.ts'
import { guide, Release, SHORT_WAITS } from './release.ts'

const VERSION = `${RELEASE_VERSION}+0123abc`
const VALUES = `${SHORT_WAITS},image.repository=weir,controller.replicas=1,tls.enabled=true,tls.nodeSecrets=true,schemaRegistry.enabled=true`
const PARENT = {
  apiVersion: 'v2',
  name: 'shop',
  version: '1.0.0',
  dependencies: [{ name: 'weir', version: VERSION, condition: 'weir.enabled' }]
}

describe('the chart as a subchart in an IPv6 cluster', function () {
  const release = new Release(this, { isIpv6: true })
  const shell = (script: string) => release.plane.shell(script)
  const upgrade = (values: string) =>
    shell(`helm upgrade --install weir shop --reuse-values --set 'weir.${values.replaceAll(',', ',weir.')}'`)
  const runGuide = (heading: string, block: number) =>
    shell(guide(heading, block).replace('deploy/helm/weir', 'shop').replace('--set ', '--set weir.'))
  const broker = () => release.pods.containers.get('weir-broker-2')!
  let commands: ReadonlyMap<string, string>

  /** Resolves with the metadata, or with the error, that a Kafka client gets with a certificate that is issued by `ca`. */
  async function connectWith(ca: string): Promise<string> {
    await shell(`${LEAF.replaceAll(' ca.', ` ${ca}.`)} -subj /CN=admin`)
    const options = Object.entries({ ca: 'both.crt', certificate: 'tls.crt', key: 'tls.key' }).flatMap(
      ([name, file]) => ['-X', `ssl.${name}.pem=${readFileSync(release.plane.path(file), 'utf8')}`]
    )
    const address = `${broker().spec.hosts[0]}:9092`
    return broker()
      .exec(['kcat', '-L', '-b', address, '-m', '5', '-X', 'security.protocol=ssl', ...options])
      .catch(String)
  }

  it('installs nothing while it is disabled', async () => {
    await release.createNamespace()
    await shell(`mkdir -p shop/charts && echo '${JSON.stringify(PARENT)}' > shop/Chart.yaml
      helm package deploy/helm/weir --version ${VERSION} --app-version ${VERSION} -d shop/charts`)
    await upgrade(`${VALUES},enabled=false`)
    expect(await release.statefulSets()).to.deep.equal([])
  })

  it('rejects pods that no probe could reach', async () => {
    expect(await release.rejection(() => upgrade('enabled=true'))).to.include('set ipv6')
  })

  it('serves every listener on IPv6', async () => {
    commands = await issueCommands(VALUES)
    await shell([CREATE_CA, 'cp ca.crt both.crt', ...commands.values()].join('\n'))
    await upgrade('enabled=true,ipv6=true')
    await release.settle()
    await release.exchange()
    expect(broker().ip).to.include(':')
    expect(await connectWith('ca')).to.include('3 brokers')
    const files = '/etc/weir/tls/broker-2'
    for (const target of ['7301/console/api/topics', '8081/subjects']) {
      const tls = ['--cacert', `${files}-ca.crt`, '--cert', `${files}-tls.crt`, '--key', `${files}-tls.key`]
      await broker().exec([
        'curl',
        '-qfsS',
        '-m',
        '30',
        '--retry',
        '10',
        '--retry-all-errors',
        ...tls,
        `https://${broker().spec.hosts[0]}:${target}`
      ])
    }
  })

  it('tells a mesh not to parse its ports, which keep their names', async () => {
    const services = await release.plane.list<{ spec: { ports: Record<string, string>[] } }>(`${CORE}/services`)
    const ports = services.flatMap(({ spec }) => spec.ports.map((port) => `${port['name']} ${port['appProtocol']}`))
    expect([...new Set(ports)]).to.have.members(['grpc tcp', 'kafka tcp', 'schema-registry tcp'])
  })

  it('keeps a broker whose certificate is from the next CA in sync with the others', async () => {
    await runGuide('Rotating the CA', 0)
    await release.settle()
    await shell(`mv ca.crt old.crt; mv ca.key old.key; ${CREATE_CA}; cp ca.crt new.crt; cat old.crt new.crt > both.crt`)
    await runGuide('Rotating the CA', 1)
    await shell(commands.get('weir-broker-1')!)
    await release.pods.refreshVolumes()
    // Existing connections stay open, so only a restart shows whether the nodes and the tools trust each other.
    release.pods.deleted.length = 0
    await upgrade('broker.podLabels.change=one')
    await release.settle()
    await release.exchange()
    expect(release.pods.deleted).to.have.length(3)
    for (const ca of ['old', 'ca']) expect(await connectWith(ca)).to.include('3 brokers')
  })

  it('stops trusting the previous CA without a restart', async () => {
    await shell([...commands.values()].join('\n'))
    await shell(guide('Rotating the CA', 1).replace('old.crt ', ''))
    await release.pods.refreshVolumes()
    await release.settle()
    await release.exchange()
    expect(await connectWith('ca')).to.include('3 brokers')
    expect(await connectWith('old')).to.not.include('3 brokers')
    expect(release.pods.deleted).to.deep.equal([])
  })
})
