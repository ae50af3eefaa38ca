// A Kubernetes cluster for one `describe`, and the steps that the tests take on the chart's release in it.

import { expect } from 'chai'

import { ContainerNetwork, requireNamespaces } from '../deploy/container-network.ts'
import { NAMESPACE } from '../deploy/helm-chart.ts'
import { requirePrograms } from '../deploy/programs.ts'
import { blocksUnder } from '../docs/procedure.ts'
import { ControlPlane, CORE, eventually, WAIT_MS } from './control-plane.ts'
import { PodRunner } from './pod-runner.ts'

export const SHORT_WAITS = 'controller.stopDelaySeconds=0,controller.healthWaitSeconds=5,broker.healthWaitSeconds=5'

interface StatefulSet {
  readonly metadata: { readonly uid: string; readonly generation: number }
  readonly spec: { readonly replicas: number }
  readonly status: unknown
}

/** Returns the commands of a section of the guide, or those of one of its blocks. */
export function guide(heading: string, block?: number): string {
  const blocks = blocksUnder('docs/kubernetes.md', heading, 'sh')
  return block === undefined ? blocks.join('\n') : blocks[block]!
}

export class Release {
  plane!: ControlPlane
  pods!: PodRunner
  readonly #written: string[] = []

  constructor(suite: Mocha.Suite, { isIpv6 = false } = {}) {
    const opened: { close(): Promise<void> }[] = []
    suite.timeout(3 * WAIT_MS)
    before(function () {
      requirePrograms(this, 'helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager', 'curl', 'openssl')
      requireNamespaces(this)
    })
    before(async () => {
      const network = await ContainerNetwork.create({ isIpv6 })
      this.plane = new ControlPlane(network)
      opened.push(this.plane, network)
      await this.plane.start()
      await this.#createInfrastructure()
      this.pods = new PodRunner(this.plane, network)
      opened.unshift(this.pods)
    })
    beforeEach(() => {
      this.pods.deleted.length = 0
    })
    afterEach(() => {
      if (suite.ctx.currentTest?.state !== 'failed') return
      for (const [name, { output }] of this.pods.containers) console.log(`---- ${name}\n${output.slice(-1_500)}`)
      for (const [name, error] of this.pods.failures) console.log(`---- ${name}: ${String(error)}`)
    })
    after(async () => {
      for (const one of opened) await one.close()
    })
  }

  async #createInfrastructure(): Promise<void> {
    for (const id of [1, 2, 3, 4]) {
      const labels = { 'topology.kubernetes.io/zone': `zone-${id}` }
      await this.plane.api('POST', '/api/v1/nodes', { metadata: { name: `node-${id}`, labels } })
    }
    await this.plane.api('POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'directories',
      allowVolumeExpansion: true
    })
  }

  async createNamespace(): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.plane.api('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE, labels } })
  }

  upgrade(values: string): Promise<string> {
    return this.plane.shell(`helm upgrade weir deploy/helm/weir --reuse-values --set '${values}'`)
  }

  weir(args: string, input = ''): Promise<string> {
    return this.plane.shell(`kubectl -n ${NAMESPACE} exec -i weir-broker-2 -- weir ${args} --timeout 60s`, input)
  }

  statefulSets(): Promise<readonly StatefulSet[]> {
    return this.plane.list(`/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets`)
  }

  /** Waits until all pods are up to date and ready, and the cluster is healthy. */
  async settle(): Promise<void> {
    await eventually(async () => {
      for (const { metadata, spec, status } of await this.statefulSets()) {
        const counts = { replicas: spec.replicas, updatedReplicas: spec.replicas, readyReplicas: spec.replicas }
        expect(status).to.include({ observedGeneration: metadata.generation, ...counts })
      }
    })
    await this.weir('cluster health --wait 2m')
  }

  /** Writes records to the topic `events`, and checks that it has all that were ever written. */
  async exchange(): Promise<void> {
    if (this.#written.length === 0) await this.weir('topic create events --partitions 4 --replication-factor 3')
    const values = Array.from({ length: 20 }, (_, index) => `record-${this.#written.length + index}`)
    await this.weir('produce events --key-separator :', values.map((value) => `${value}:${value}\n`).join(''))
    this.#written.push(...values)
    const read = await this.weir('consume events --from start --until end --print %v')
    expect(read.trim().split('\n')).to.have.members(this.#written)
  }

  /** Makes a change, and waits until the rollout has since reported an event that matches `pattern`. */
  async expectEvent(change: () => Promise<unknown>, pattern: RegExp): Promise<void> {
    const events = `${CORE}/events?fieldSelector=source=weir-rollout`
    await this.plane.api('DELETE', events)
    await change()
    await eventually(async () => {
      expect((await this.plane.list<{ message: string }>(events)).map(({ message }) => message).join('\n')).to.match(
        pattern
      )
    })
  }

  /** Expects a change to fail and to leave the StatefulSets as they were. Returns the output of the preflight Job. */
  async rejection(change: () => Promise<unknown>): Promise<string> {
    const specs = async () => (await this.statefulSets()).map(({ spec }) => spec)
    const original = await specs()
    this.pods.containers.delete('preflight')
    expect(await change().then(() => 'accepted', String)).to.include('weir-preflight')
    expect(await specs()).to.deep.equal(original)
    return eventually(async () => {
      expect(
        await this.plane.api('GET', `/apis/batch/v1/namespaces/${NAMESPACE}/jobs/weir-preflight`)
      ).to.nested.include({ 'status.failed': 1 })
      return this.pods.containers.get('preflight')!.output
    })
  }
}
