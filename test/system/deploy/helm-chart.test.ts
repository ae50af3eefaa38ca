// Tests what the Helm chart renders and which values it rejects. helm-pods.test.ts runs the rendered pods.

import { expect } from 'chai'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseDocument } from 'yaml'

import { RELEASE_VERSION } from '../../../src/lib/base/release.ts'
import { makeTempDir } from '../../support/paths.ts'
import { read } from '../docs/pages.ts'
import { CHART, ofKind, podsOf, render, renderChart, selects, setArguments, type Resource } from './helm-chart.ts'
import { requirePrograms, run } from './programs.ts'

const TLS = ['tls.enabled=true', 'tls.controllerSecret=a', 'tls.brokerSecret=b']
const EXTERNAL = 'external.host=b$(WEIR_NODE_ID).example.com'
const GRPC = 'externalGrpc.host=grpc.example.com'
const FEATURES = ['tls.enabled=true', 'tls.issuerRef.name=ca', EXTERNAL, 'backup.claimName=b', 'broker.rackLabel=zone']

describe('the Helm chart', () => {
  before(function () {
    requirePrograms(this, 'helm')
  })

  it('passes helm lint, with and without its optional parts', async () => {
    const optional = ['podMonitor.enabled=true', 'broker.antiAffinity=preferred', 'broker.priorityClassName=high']
    for (const values of [
      [],
      [...FEATURES, GRPC],
      [...TLS, ...optional, 'broker.tolerations[0].key=a', 'image.pullSecrets[0]=b']
    ]) {
      await run('helm', ['lint', '--strict', '--kube-version', '1.28.0', CHART, ...setArguments(values)])
    }
  })

  it('serves the schema registry only on request', async () => {
    expect(JSON.stringify(await render())).to.not.match(/SCHEMA_REGISTRY|schema-registry/)
    const resources = await render('schemaRegistry.enabled=true')
    const [controllers, brokers] = ofKind(resources, 'StatefulSet').map((set) => JSON.stringify(set))
    expect(controllers).to.not.match(/SCHEMA_REGISTRY|schema-registry/)
    expect(brokers).to.include('{"name":"WEIR_SCHEMA_REGISTRY_LISTEN","value":"0.0.0.0:8081"}')
    expect(brokers).to.include('{"name":"schema-registry","containerPort":8081}')
    expect(JSON.stringify(ofKind(resources, 'Service'))).to.include('"port":8081,"targetPort":"schema-registry"')
  })

  it('uses the image of this release, as the compose file does', () => {
    expect(read('deploy/helm/weir/Chart.yaml')).to.include(`appVersion: ${RELEASE_VERSION}\n`)
    expect(read('deploy/compose.yaml')).to.include(`:-weir:${RELEASE_VERSION}}`)
  })

  it('starts the pods in parallel, restarts none for lack of a quorum, and gives each role a budget', async () => {
    const resources = await render()
    const sets = ofKind(resources, 'StatefulSet').map(({ spec }) => spec)
    expect(sets.map(({ podManagementPolicy }) => podManagementPolicy)).to.deep.equal(['Parallel', 'Parallel'])
    for (const { template } of sets) {
      const { startupProbe, livenessProbe } = template.spec.containers[0]
      expect([startupProbe.httpGet.path, livenessProbe.httpGet.path]).to.deep.equal(['/live', '/live'])
      const budgets = ofKind(resources, 'PodDisruptionBudget')
      expect(budgets.filter(({ spec }) => selects(spec.selector.matchLabels!, template))).to.have.length(1)
    }
  })

  it("adds a broker's wait for health to its grace period", async () => {
    const brokerOf = async (seconds: number) =>
      ofKind(await render(`broker.healthWaitSeconds=${seconds}`), 'StatefulSet')[1]!.spec.template.spec
    const [waiting, immediate] = await Promise.all([brokerOf(100), brokerOf(0)])
    expect(waiting.containers[0].lifecycle?.preStop.exec.command[2]).to.match(/^weir node can-stop .* --wait 100s/)
    expect(immediate.containers[0].lifecycle).to.equal(undefined)
    expect(waiting.terminationGracePeriodSeconds - immediate.terminationGracePeriodSeconds).to.equal(100)
  })

  it('delays the stop of a controller, but not the restart of a node that has hung', async () => {
    const [controller, broker] = ofKind(await render(), 'StatefulSet').map(({ spec }) => spec.template.spec)
    expect(controller!.containers[0].lifecycle?.preStop.exec.command[2]).to.match(/^sleep 30; .* --controller /)
    expect(controller!.terminationGracePeriodSeconds).to.equal(120)
    for (const { startupProbe, livenessProbe } of [controller!.containers[0], broker!.containers[0]]) {
      for (const probe of [startupProbe, livenessProbe]) expect(probe.terminationGracePeriodSeconds).to.be.below(10)
    }
  })

  it('has each pod scraped under the name in its certificate', async () => {
    const resources = await render(...TLS, 'podMonitor.enabled=true', 'podMonitor.endpoint.relabelings[0].regex=own')
    const [rule, own] = ofKind(resources, 'PodMonitor')[0]!.spec.podMetricsEndpoints[0]!.relabelings!
    expect([rule!.targetLabel, own?.regex]).to.deep.equal(['__address__', 'own'])
    for (const { container, hosts } of podsOf(resources, String)) {
      const discovered: Record<string, string | undefined> = {
        __meta_kubernetes_pod_name: hosts[0]!.split('.')[0],
        __meta_kubernetes_pod_label_app_kubernetes_io_component: container.args[0]
      }
      const source = rule!.sourceLabels.map((label) => discovered[label]).join(';')
      const replacement = rule!.replacement.replaceAll(/[{}]/g, '')
      expect(source.replace(new RegExp(`^${rule!.regex}$`), replacement)).to.equal(`${hosts[0]}:7301`)
    }
  })

  it('lets the settings for all nodes override its default for min.insync.replicas', async () => {
    const minIsr = async (...values: string[]) =>
      podsOf(await render(...values), String).at(-1)!.env['WEIR_MIN_INSYNC_REPLICAS']
    expect([await minIsr(), await minIsr(String.raw`config.min\.insync\.replicas=3`)]).to.deep.equal(['2', '3'])
  })

  it('restarts no pod when brokers are added', async () => {
    const templates = async (...values: string[]) =>
      ofKind(await render(...TLS, ...values), 'StatefulSet').map(({ spec }) => spec.template)
    expect(await templates('broker.replicas=5')).to.deep.equal(await templates())
    expect(await templates(...FEATURES, 'broker.replicas=16')).to.deep.equal(await templates(...FEATURES))
  })

  it("names the brokers' service account even without racks, so that racks can be turned off", async () => {
    const { spec } = ofKind(await render(), 'StatefulSet')[1]!.spec.template
    expect(spec).to.include({ serviceAccountName: 'default', automountServiceAccountToken: false })
  })

  it('gives the bucket and its credentials only to the brokers', async () => {
    const values = [
      'url=s3://b/p',
      'endpoint=http://127.0.0.1:9000',
      'credentialsSecret=keys',
      'serviceAccountName=role'
    ]
    const resources = await render('broker.rackLabel=zone', ...values.map((value) => `bucket.${value}`))
    const [controller, broker] = ofKind(resources, 'StatefulSet').map((set) => JSON.stringify(set))
    expect(controller).not.to.match(/REMOTE_STORAGE|AWS_/)
    expect(broker)
      .to.include('"WEIR_REMOTE_STORAGE_URL","value":"s3://b/p"')
      .and.include('WEIR_REMOTE_STORAGE_ENDPOINT')
      .and.include('{"name":"keys","key":"AWS_SECRET_ACCESS_KEY"}')
      .and.include('"serviceAccountName":"role"')
    expect(JSON.stringify(resources)).to.include('{"kind":"ServiceAccount","name":"role"')
  })

  it('passes settings to the nodes of the right role', async () => {
    const resources = await render(
      String.raw`config.log\.level=debug`,
      String.raw`broker.config.log\.level=warn`,
      String.raw`broker.config.auto\.create\.topics\.enable=false`,
      String.raw`broker.config.log\.retention\.bytes=107374182400`,
      String.raw`broker.config.rack=rack-$(WEIR_NODE_ID)`
    )
    const pods = podsOf(resources, String)
    expect(pods[0]!.env).to.include({ WEIR_LOG_LEVEL: 'debug' }).and.not.have.property('WEIR_RACK')
    expect(pods.at(-1)!.env).to.include({
      WEIR_LOG_LEVEL: 'warn',
      WEIR_AUTO_CREATE_TOPICS_ENABLE: 'false',
      WEIR_LOG_RETENTION_BYTES: '107374182400',
      WEIR_RACK: 'rack-3'
    })
  })

  it('gives a shared setting only to the role that has it', async () => {
    const pods = podsOf(await render(String.raw`config.log\.retention\.hours=2160`), String)
    expect([pods[0]!, pods.at(-1)!].map(({ env }) => env['WEIR_LOG_RETENTION_HOURS'])).to.deep.equal([
      undefined,
      '2160'
    ])
  })

  it('adds volumes, and variables to which settings can refer', async () => {
    const resources = await render(
      'broker.extraEnv[0].name=ZONE,broker.extraEnv[0].value=east,broker.config.rack=$(ZONE)',
      'broker.extraVolumes[0].name=keys,broker.extraVolumes[0].secret.secretName=jwks',
      'broker.extraVolumeMounts[0].name=keys,broker.extraVolumeMounts[0].mountPath=/keys'
    )
    const { env, volumes } = podsOf(resources, String).at(-1)!
    expect(env).to.include({ WEIR_RACK: 'east' })
    expect(volumes).to.include('jwks:/keys:rw')
  })

  it('uses one external address for the Service, the listener and the certificate of a broker', async () => {
    const resources = await render(...FEATURES, 'external.type=NodePort,external.port=3009$(WEIR_NODE_ID)')
    const service = resources.find(({ metadata }) => metadata.name === 'weir-broker-3-external')!
    expect(service.spec).to.nested.include({ 'ports[0].nodePort': 30093 })
    expect(service.spec.selector).to.include({ 'statefulset.kubernetes.io/pod-name': 'weir-broker-3' })
    expect(podsOf(resources, String).at(-1)!.env['WEIR_KAFKA_ADVERTISED']).to.include('EXTERNAL://b3.example.com:30093')
    expect(ofKind(resources, 'Certificate').at(-1)!.spec).to.nested.include({ 'dnsNames[2]': 'b3.example.com' })
  })

  it('exposes gRPC only on request, through one Service for the ready brokers, and restarts no pod for it', async () => {
    const isGrpc = ({ metadata }: Resource) => metadata.name === 'weir-grpc'
    const without = await render(...FEATURES)
    const exposed = await render(...FEATURES, GRPC)
    expect(without.filter(isGrpc)).to.deep.equal([])
    const { spec } = exposed.find(isGrpc)!
    expect(spec).to.deep.include({
      type: 'LoadBalancer',
      ports: [{ name: 'grpc', port: 7201, targetPort: 'grpc', appProtocol: 'tcp' }]
    })
    expect(spec).to.not.have.property('publishNotReadyAddresses')
    const sets = ofKind(exposed, 'StatefulSet')
    expect(sets.map((set) => selects(spec.selector, set.spec.template))).to.deep.equal([false, true])
    expect(sets).to.deep.equal(ofKind(without, 'StatefulSet'))
    const onNodes = await render(...TLS, GRPC, 'externalGrpc.type=NodePort,externalGrpc.port=30201')
    expect(onNodes.find(isGrpc)!.spec).to.nested.include({ 'ports[0].nodePort': 30201 })
  })

  it('lists the external gRPC host in the certificate of every broker', async () => {
    for (const [field, host] of Object.entries({ 'dnsNames[3]': 'grpc.example.com', 'ipAddresses[0]': '192.0.2.1' })) {
      const certificates = ofKind(await render(...FEATURES, `externalGrpc.host=${host}`), 'Certificate')
      expect(certificates).to.have.length(6)
      expect(JSON.stringify(certificates.slice(0, 3))).to.not.include(host)
      for (const { spec } of certificates.slice(3)) expect(spec).to.nested.include({ [field]: host })
    }
  })

  it('listens on IPv6 on request, and accepts IPv6 addresses as external hosts', async () => {
    const hosts = 'external.host=2001:db8::$(WEIR_NODE_ID),externalGrpc.host=2001:db8::ff'
    const resources = await render(...FEATURES, 'ipv6=true,schemaRegistry.enabled=true', hosts)
    expect(JSON.stringify(resources)).to.not.include('0.0.0.0')
    expect(podsOf(resources, String).at(-1)!.env['WEIR_KAFKA_ADVERTISED']).to.include('EXTERNAL://[2001:db8::3]:9094')
    expect(ofKind(resources, 'Certificate').at(-1)!.spec).to.deep.include({
      ipAddresses: ['2001:db8::3', '2001:db8::ff']
    })
  })

  it('keeps the names of its ports, and marks those with TLS as opaque for a mesh', async () => {
    const portsOf = async (...values: string[]) => {
      const ports = ofKind(await render('schemaRegistry.enabled=true', ...values), 'Service').flatMap(
        ({ spec }) => spec.ports
      )
      return [...new Set(ports.map(({ appProtocol = 'detected', name }) => `${name} ${appProtocol}`))]
    }
    expect(await portsOf(...FEATURES, GRPC)).to.have.members(['grpc tcp', 'kafka tcp', 'schema-registry tcp'])
    expect(await portsOf()).to.have.members(['grpc detected', 'kafka detected', 'schema-registry detected'])
  })

  it('makes every node and tool trust the CA bundle, with either kind of Secret', async () => {
    for (const values of [FEATURES, TLS]) {
      const resources = await render(...values, 'tls.caBundle.configMap=trusted')
      expect(JSON.stringify(resources)).to.not.match(/weir\/tls\/[^"]*ca\./)
      for (const { env, volumes } of podsOf(resources, String)) {
        expect(env['WEIR_TLS_CA_FILE']).to.equal('/etc/weir/ca-bundle/ca.crt')
        expect(volumes).to.include('trusted:/etc/weir/ca-bundle:ro')
      }
    }
  })

  it('derives valid labels and image tags from any version, as a subchart with a condition', async () => {
    const dir = makeTempDir('chart')
    try {
      const dependencies = [{ name: 'weir', version: '*', condition: 'weir.enabled' }]
      writeFileSync(
        join(dir.path, 'Chart.yaml'),
        JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies })
      )
      const renderWith = (isEnabled: boolean) =>
        renderChart(dir.path, [`weir.enabled=${isEnabled},weir.image.repository=weir`])
      for (const version of ['0.5.0+sha', `0.5.0+${'a'.repeat(51)}.${'b'.repeat(4)}.c`]) {
        rmSync(join(dir.path, 'charts'), { recursive: true, force: true })
        await run('helm', [
          'package',
          CHART,
          '--version',
          version,
          '--app-version',
          version,
          '-d',
          join(dir.path, 'charts')
        ])
        const resources = await renderWith(true)
        for (const label of resources.flatMap(({ metadata }) => Object.values(metadata.labels))) {
          expect(label).to.match(/^[a-z\d]([\w.-]{0,61}[a-z\d])?$/i)
        }
        expect(JSON.stringify(resources)).to.include(`"image":"weir:${version.replace('+', '_')}"`)
      }
      expect(await renderWith(false)).to.deep.equal([])
    } finally {
      dir.remove()
    }
  })

  it('leaves no update to the StatefulSet controller, unless it is told to', async () => {
    for (const [values, type, rollouts] of [
      [[], 'OnDelete', 1],
      [['rollout.unguarded=true'], 'RollingUpdate', 0],
      [['rollout.unguarded=true', 'broker.maintenance=true'], 'OnDelete', 0]
    ] as const) {
      const resources = await render(...values)
      for (const { spec } of ofKind(resources, 'StatefulSet'))
        expect(spec).to.deep.include({ updateStrategy: { type } })
      expect(ofKind(resources, 'Deployment')).to.have.length(rollouts)
    }
  })

  it('renders the same without the values that release 0.3 lacked, as under --reuse-values', async () => {
    interface Schema {
      readonly required?: readonly string[]
      readonly properties?: Readonly<Record<string, Schema>>
    }
    const values = parseDocument(read('deploy/helm/weir/values.yaml'))
    const removeOptional = ({ required = [], properties = {} }: Schema, path: readonly string[]) => {
      for (const [name, schema] of Object.entries(properties)) {
        if (required.includes(name)) removeOptional(schema, [...path, name])
        else values.deleteIn([...path, name])
      }
    }
    removeOptional(JSON.parse(read('deploy/helm/weir/values.schema.json')) as Schema, [])
    expect(values.has('backup')).to.equal(false)
    const dir = makeTempDir('chart')
    try {
      cpSync(CHART, dir.path, { recursive: true })
      writeFileSync(join(dir.path, 'values.yaml'), values.toString())
      for (const set of [[], FEATURES]) expect(await renderChart(dir.path, set)).to.deep.equal(await render(...set))
    } finally {
      dir.remove()
    }
  })

  for (const [value, message] of [
    ['image.repository=', /set image\.repository/],
    ['controller.replicas=2', /controller.replicas/],
    ['broker.replica=4', /replica/],
    ['tls.enabled=true', /brokerSecret/],
    ['tls.issuerRef.name=ca', /no effect without tls\.enabled/],
    ['tls.caBundle.configMap=ca', /no effect without tls\.enabled/],
    ['enabled=false', /condition: weir\.enabled/],
    [EXTERNAL, /set tls\.enabled or external\.allowPlaintext/],
    [GRPC, /set tls\.enabled or externalGrpc\.allowPlaintext/],
    [`${GRPC},externalGrpc.allowPlaintext=true,externalGrpc.type=NodePort`, /to a node port/],
    ['external.host=kafka,external.allowPlaintext=true', /its own address/],
    ['broker.rackLabel=zone,config.rack=a', /the chart sets rack itself/],
    ['controller.config.rack=a', /move it to broker\.config/],
    ['broker.extraEnv[0].name=WEIR_RETENTION_MS', /is a topic setting/],
    ['broker.extraEnv[0].name=WEIR_DATA_DIR', /has no effect/],
    [String.raw`config.retention\.ms=-1`, /is a topic setting: .* log\.retention\.ms/],
    [String.raw`broker.config.log\.retenton\.hours=1`, /unknown setting .* did you mean log\.retention\.hours/],
    [String.raw`config.data\.dir=/data`, /the chart sets data\.dir itself/]
  ] as const) {
    it(`rejects ${value}`, async () => {
      expect(
        await render(value).then(
          () => 'accepted',
          (error: Error) => error.message.replace(/.*\n/, '')
        )
      ).to.match(message)
    })
  }
})
