// Runs etcd, kube-apiserver and kube-controller-manager in the bridge's namespace of a container network. They have no
// route to this machine's network, inherit no variable but PATH, and keep all files in one temporary directory.

import { spawn, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

import { makeTempDir, repoPath } from '../../support/paths.ts'
import { hostOfIp, type ContainerNetwork } from '../deploy/container-network.ts'
import { NAMESPACE } from '../deploy/helm-chart.ts'
import { pathOf, run } from '../deploy/programs.ts'

export const API_PORT = 6443
export const CORE = `/api/v1/namespaces/${NAMESPACE}`
export const WAIT_MS = 400_000
const ETCD = 'http://127.0.0.1:2379'
const ETCD_PEER = 'http://127.0.0.1:2380'
const CONTROLLERS =
  'statefulset,deployment,replicaset,job,disruption,garbagecollector,serviceaccount,root-ca-cert-publisher,pvc-protection'

/** Repeats `check` until it no longer throws. */
export async function eventually<T>(check: () => Promise<T>): Promise<T> {
  for (const deadlineMs = Date.now() + WAIT_MS; ; await sleep(500)) {
    try {
      return await check()
    } catch (error) {
      if (Date.now() > deadlineMs) throw error
    }
  }
}

export class ControlPlane {
  readonly #dir = makeTempDir('k8s')
  readonly #processes = new Map<ChildProcess, Promise<unknown>>()
  readonly #prefix: readonly string[]
  readonly #ip: string

  constructor(network: ContainerNetwork) {
    const { path } = this.#dir
    this.#ip = network.bridgeIp
    this.#prefix = [
      ...[...network.onBridge, 'env', '-i', '-C', path, `PATH=${path}/bin:${process.env['PATH']}`],
      ...[`HOME=${path}`, `TMPDIR=${path}`, `KUBECONFIG=${path}/kubeconfig`]
    ]
  }

  path(name: string): string {
    return join(this.#dir.path, name)
  }

  async start(): Promise<void> {
    this.#writeFiles()
    const ip = this.#ip
    const services = ip.includes(':') ? 'fd98::/112' : '10.98.0.0/24'
    await this.shell(`openssl genrsa -out accounts.key 2048
      openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=api -addext subjectAltName=IP:${ip}`)
    this.#spawn(`etcd --data-dir=etcd --listen-client-urls=${ETCD} --advertise-client-urls=${ETCD}
      --listen-peer-urls=${ETCD_PEER} --initial-advertise-peer-urls=${ETCD_PEER} --initial-cluster=default=${ETCD_PEER}`)
    this.#spawn(`kube-apiserver --etcd-servers=${ETCD} --bind-address=${ip} --advertise-address=${ip}
      --secure-port=${API_PORT} --cert-dir=${this.path('certs')} --tls-cert-file=api.crt --tls-private-key-file=api.key
      --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=${services}
      --service-account-issuer=https://${hostOfIp(ip)} --service-account-key-file=accounts.key
      --service-account-signing-key-file=accounts.key`)
    // This process is outside the namespace, so it reaches the API through a socket file.
    this.#spawn('kubectl proxy --unix-socket=api.sock')
    await eventually(() => this.api('GET', '/readyz')).catch((error: unknown) => {
      throw new Error(readFileSync(this.path('control-plane.log'), 'utf8').slice(-4_000), { cause: error })
    })
    this.#spawn(`kube-controller-manager --kubeconfig=kubeconfig --bind-address=127.0.0.1 --secure-port=0
      --cert-dir=${this.path('certs')} --flex-volume-plugin-dir=${this.path('plugins')} --leader-elect=false
      --root-ca-file=api.crt --controllers=${CONTROLLERS}`)
  }

  #writeFiles(): void {
    const token = randomUUID()
    writeFileSync(this.path('tokens.csv'), `${token},admin,admin,system:masters\n`)
    const cluster = {
      server: `https://${hostOfIp(this.#ip)}:${API_PORT}`,
      'certificate-authority': this.path('api.crt')
    }
    const kubeconfig = {
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: NAMESPACE } }],
      'current-context': 'test'
    }
    writeFileSync(this.path('kubeconfig'), JSON.stringify(kubeconfig), { mode: 0o600 })
    for (const name of ['bin', 'exec']) mkdirSync(this.path(name))
    symlinkSync(repoPath('deploy'), this.path('deploy'))
    this.writeScript('bin/weir', `exec node '${repoPath('dist/src/cli/main.js')}' "$@"`)
    // There is no kubelet, so `kubectl -n NAMESPACE exec [-i] POD -- COMMAND` runs the script that the pod has left.
    this.writeScript(
      'bin/kubectl',
      `[ "$3" = exec ] || exec '${pathOf('kubectl')}' "$@"
      if [ "$4" = -i ]; then shift; else exec </dev/null; fi
      pod=$4; shift 5; exec "$HOME/exec/$pod" "$@"`
    )
  }

  writeScript(name: string, script: string): void {
    writeFileSync(this.path(name), `#!/bin/sh\n${script}\n`, { mode: 0o700 })
  }

  #spawn(command: string): void {
    const log = openSync(this.path('control-plane.log'), 'a')
    const child = spawn('nsenter', [...this.#prefix, ...command.split(/\s+/)], { stdio: ['ignore', log, log] })
    closeSync(log)
    this.#processes.set(child, once(child, 'exit'))
  }

  /** Runs a script as the cluster's operator. It stops at the first command that fails. */
  shell(script: string, input = ''): Promise<string> {
    const bash = ['timeout', `${WAIT_MS / 1000}`, 'bash', '--norc', '-eo', 'pipefail', '-c', script]
    return run('nsenter', [...this.#prefix, ...bash], input, 2 * WAIT_MS)
  }

  async api<T>(method: string, path: string, body?: unknown): Promise<T> {
    const content = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': Buffer.byteLength(content)
    }
    const sent = request({
      socketPath: this.path('api.sock'),
      method,
      path,
      headers,
      signal: AbortSignal.timeout(60_000)
    })
    const [response] = (await once(sent.end(content), 'response')) as [IncomingMessage]
    const result = await text(response)
    if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${result}`)
    return (response.headers['content-type'] === 'application/json' ? JSON.parse(result) : result) as T
  }

  async list<T>(path: string): Promise<readonly T[]> {
    return (await this.api<{ items: T[] }>('GET', path)).items
  }

  async close(): Promise<void> {
    for (const child of this.#processes.keys()) child.kill('SIGKILL')
    await Promise.all(this.#processes.values())
    this.#dir.remove()
  }
}
