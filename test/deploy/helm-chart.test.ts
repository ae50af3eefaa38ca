// Tests what the Helm chart renders and which values it rejects. helm-pods.test.ts runs the rendered pods.

import { expect } from 'chai'

import { RELEASE_VERSION } from '../../src/base/release.ts'
import { read } from '../docs/pages.ts'
import { CHART, ofKind, podsOf, render, selects, setArguments } from './helm-chart.ts'
import { requirePrograms, run } from './programs.ts'

const TLS = ['tls.enabled=true', 'tls.controllerSecret=a', 'tls.brokerSecret=b']

describe('the Helm chart', () => {
  before(function () {
    requirePrograms(this, 'helm')
  })

  it('passes helm lint, with and without its optional parts', async () => {
    const optional = ['podMonitor.enabled=true', 'broker.antiAffinity=preferred', 'broker.priorityClassName=high']
    for (const values of [[], [...TLS, ...optional, 'broker.tolerations[0].key=a', 'image.pullSecrets[0]=b']]) {
      await run('helm', ['lint', '--strict', '--kube-version', '1.28.0', CHART, ...setArguments(values)])
    }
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
    expect(waiting.containers[0].lifecycle?.preStop.exec.command).to.include('100s')
    expect(immediate.containers[0].lifecycle).to.equal(undefined)
    expect(waiting.terminationGracePeriodSeconds - immediate.terminationGracePeriodSeconds).to.equal(100)
  })

  it('restarts no pod when brokers are added', async () => {
    const templates = async (...values: string[]) =>
      ofKind(await render(...TLS, ...values), 'StatefulSet').map(({ spec }) => spec.template)
    expect(await templates('broker.replicas=5')).to.deep.equal(await templates())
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

  for (const [value, message] of [
    ['image.repository=', /set image\.repository/],
    ['controller.replicas=2', /controller.replicas/],
    ['broker.replica=4', /replica/],
    ['tls.enabled=true', /brokerSecret/],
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
