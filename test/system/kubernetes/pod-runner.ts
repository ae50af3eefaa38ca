// Stands in for the scheduler and the kubelet: runs the API server's pods in a container network, and reports their status.

import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import { hostOfIp, IMAGE, type Container, type ContainerNetwork } from '../deploy/container-network.ts'
import { environmentOf, NAMESPACE, type PodContainer } from '../deploy/helm-chart.ts'
import { run } from '../deploy/programs.ts'
import { API_PORT, CORE, type ControlPlane } from './control-plane.ts'
import { provideVolume, type Volume } from './pod-volumes.ts'

const TICK_MS = 500
const READY_PROBE_MS = 4_000
const RESTART_MS = 15_000
const INDEX = 'apps.kubernetes.io/pod-index'

type ApiContainer = PodContainer & { readonly name: string; readonly image: string; readonly command?: string[] }

export interface ApiPod {
  readonly metadata: { name: string; uid: string; labels: Record<string, string>; deletionTimestamp?: string }
  readonly spec: {
    readonly containers: readonly [ApiContainer]
    readonly initContainers?: readonly ApiContainer[]
    readonly volumes: readonly Volume[]
    readonly nodeName?: string
    readonly subdomain?: string
    readonly serviceAccountName: string
    readonly restartPolicy: string
    readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number }
  }
}

interface PodState {
  readonly volumes: Map<string, string>
  container?: Container | undefined
  step?: Promise<unknown> | undefined
  /** The earliest time of the next start or probe. */
  nextMs: number
  started: boolean
  reported: string
}

export class PodRunner {
  /** The pods whose containers are killed, and do not start. */
  readonly broken = new Set<string>()
  /** The package directories of images other than the current one. */
  readonly images = new Map<string, string>()
  /** The names of the StatefulSets' pods, in the order of their deletion. */
  readonly deleted: string[] = []
  /** The latest container of each node and each tool. */
  readonly containers = new Map<string, Container>()
  /** The latest failure of each pod. Like the kubelet, the runner retries. */
  readonly failures = new Map<string, unknown>()
  readonly #plane: ControlPlane
  readonly #network: ContainerNetwork
  readonly #states = new Map<string, PodState>()
  readonly #running: Promise<void>
  #isClosed = false

  constructor(plane: ControlPlane, network: ContainerNetwork) {
    this.#plane = plane
    this.#network = network
    this.#running = this.#run()
  }

  async #run(): Promise<void> {
    for (; !this.#isClosed; await sleep(TICK_MS)) {
      const pods = await this.#plane.list<ApiPod>(`${CORE}/pods`)
      for (const pod of pods) {
        const { uid, name } = pod.metadata
        const state: PodState = this.#states.get(uid) ?? { volumes: new Map(), nextMs: 0, started: false, reported: '' }
        this.#states.set(uid, state)
        state.step ??= this.#reconcile(pod, state)
          .catch((error: unknown) => this.failures.set(name, error))
          .finally(() => (state.step = undefined))
      }
    }
  }

  async #reconcile(pod: ApiPod, state: PodState): Promise<void> {
    const { name, deletionTimestamp } = pod.metadata
    if (deletionTimestamp !== undefined) return this.#terminate(pod, state)
    if (pod.spec.nodeName === undefined) return this.#schedule(pod, state)
    const { container } = state
    if (container !== undefined && (!container.isRunning || this.broken.has(name))) {
      const code = await container.stop('SIGKILL')
      state.started = false
      if (pod.spec.restartPolicy === 'Never')
        return this.#report(pod, state, code === 0 ? 'Succeeded' : 'Failed', false)
      state.container = undefined
      state.nextMs = Date.now() + RESTART_MS
      return this.#report(pod, state, 'Running', false)
    }
    if (Date.now() < state.nextMs || this.broken.has(name)) return
    if (container === undefined) return this.#start(pod, state)
    state.started ||= await this.#probe(pod, container, 'startupProbe')
    const ready = state.started && (await this.#probe(pod, container, 'readinessProbe'))
    state.nextMs = Date.now() + (ready ? READY_PROBE_MS : TICK_MS)
    await this.#report(pod, state, 'Running', ready)
  }

  async #schedule({ metadata: { name, uid, labels }, spec }: ApiPod, state: PodState): Promise<void> {
    const owner = { uid, account: spec.serviceAccountName }
    for (const volume of spec.volumes) {
      if (state.volumes.has(volume.name)) continue
      state.volumes.set(volume.name, await provideVolume(this.#plane, this.#network, owner, volume))
    }
    const target = { name: `node-${labels[INDEX] ?? 1}` }
    await this.#plane.api('POST', `${CORE}/pods/${name}/binding`, { metadata: { name, uid }, target })
  }

  /** Brings the Secrets and ConfigMaps of all pods up to date, as the kubelet does about once a minute. */
  async refreshVolumes(): Promise<void> {
    for (const { metadata, spec } of await this.#plane.list<ApiPod>(`${CORE}/pods`)) {
      const owner = { uid: metadata.uid, account: spec.serviceAccountName }
      for (const volume of spec.volumes) await provideVolume(this.#plane, this.#network, owner, volume)
    }
  }

  async #start({ metadata: { name, labels }, spec }: ApiPod, state: PodState): Promise<void> {
    const start = (container: ApiContainer, hosts: readonly string[]) =>
      this.#network.start((ip) => ({
        hosts,
        command: container.command ?? [...IMAGE.entrypoint, ...container.args],
        env: {
          KUBERNETES_SERVICE_HOST: this.#network.bridgeIp,
          KUBERNETES_SERVICE_PORT: String(API_PORT),
          ...environmentOf(container, labels[INDEX], spec.nodeName, ip)
        },
        user: `${spec.securityContext.runAsUser}:${spec.securityContext.runAsGroup}`,
        volumes: container.volumeMounts.map(
          (mount) => `${state.volumes.get(mount.name)}:${mount.mountPath}:${mount.readOnly === true ? 'ro' : 'rw'}`
        ),
        packageDir: this.images.get(container.image)
      }))
    state.nextMs = Date.now() + RESTART_MS
    for (const init of spec.initContainers ?? []) {
      const container = await start(init, [])
      while (container.isRunning && !this.#isClosed) await sleep(TICK_MS)
      if ((await container.stop('SIGKILL')) !== 0) throw new Error(container.output)
    }
    const isNode = spec.subdomain !== undefined
    const hosts = isNode ? [`${name}.${spec.subdomain}.${NAMESPACE}.svc.cluster.local`, `${name}.external.test`] : []
    state.container = await start(spec.containers[0], hosts)
    state.nextMs = 0
    this.containers.set(isNode ? name : spec.containers[0].name, state.container)
    const words = state.container.sandbox.map((word) => `'${word}'`)
    this.#plane.writeScript(`exec/${name}`, `exec nsenter ${words.join(' ')} "$@"`)
  }

  async #probe({ spec }: ApiPod, { ip }: Container, kind: 'startupProbe' | 'readinessProbe'): Promise<boolean> {
    const [container] = spec.containers
    if (!Object.hasOwn(container, kind)) return true
    const { path, port, scheme } = container[kind].httpGet
    const url = `${scheme}://${hostOfIp(ip)}:${container.ports.find(({ name }) => name === port)!.containerPort}${path}`
    return run('nsenter', [...this.#network.onBridge, 'curl', '-qfskg', '--noproxy', '*', '-m', '10', url]).then(
      () => true,
      () => false
    )
  }

  async #report({ metadata, spec }: ApiPod, state: PodState, phase: string, ready: boolean): Promise<void> {
    const [{ name, image }] = spec.containers
    const status = {
      phase,
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      containerStatuses: [{ name, image, ready, started: state.started }]
    }
    if (state.reported === JSON.stringify(status)) return
    await this.#plane.api('PATCH', `${CORE}/pods/${metadata.name}/status`, { metadata: { uid: metadata.uid }, status })
    state.reported = JSON.stringify(status)
  }

  async #terminate({ metadata: { name, uid, deletionTimestamp }, spec }: ApiPod, state: PodState): Promise<void> {
    if (state.reported !== 'deleted') {
      state.reported = 'deleted'
      if (spec.subdomain !== undefined) this.deleted.push(name)
      rmSync(this.#plane.path(`exec/${name}`), { force: true })
    }
    const { container } = state
    if (container?.isRunning === true) {
      const kill = setTimeout(() => void container.stop('SIGKILL'), Date.parse(deletionTimestamp!) - Date.now())
      const preStop = spec.containers[0].lifecycle?.preStop.exec.command
      if (preStop !== undefined) {
        await container.exec(preStop).catch((error: unknown) => this.failures.set(`preStop of ${name}`, error))
      }
      await container.stop('SIGTERM')
      clearTimeout(kill)
    }
    await this.#plane.api('DELETE', `${CORE}/pods/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#running
    for (const { step } of this.#states.values()) await step
  }
}
