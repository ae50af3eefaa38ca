// Runs three controllers and three brokers with default timeouts under the conditions of the soak test. LocalCluster is
// not suitable, because it shortens some timeouts and connects the controllers directly.

import { execFileSync, fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import { LocalNode } from '../../../src/cli/local/local-node.ts'
import { freePorts, type NodePorts } from '../../../src/cli/local/local-ports.ts'
import { EPHEMERAL_DIR_VARIABLE } from '../../../src/lib/os/parent-pipe.ts'
import { builtPath, repoPath } from '../../support/paths.ts'
import { PAUSE_MS, RUN_MS, SYNC_MS } from './conditions.ts'
import type { InjectorStatus } from './injector/main.ts'
import type { ProbeResult } from './probe/main.ts'

const HOST = '127.0.0.1'
const RESPONSE_TIMEOUT_MS = 30_000

export class SlowCluster {
  /** The controllers, followed by the brokers. */
  readonly nodes: LocalNode[] = []
  /** The proxy of each node, as of the last measurement. */
  proxies: InjectorStatus = []
  readonly #dir: string
  readonly #library: string
  readonly #onFailure: (error: Error) => void
  #injector: ChildProcess | undefined

  constructor(dir: string, onFailure: (error: Error) => void) {
    this.#dir = dir
    this.#library = join(dir, 'slow-calls.so')
    this.#onFailure = onFailure
  }

  get brokers(): readonly LocalNode[] {
    return this.nodes.filter(({ kind }) => kind === 'broker')
  }

  get pids(): readonly number[] {
    return [this.#injector!.pid!, ...this.nodes.map(({ pid }) => pid)]
  }

  /** Resolves when every node is ready. The pauses begin with the first measurement. */
  async start(dnsMs: number): Promise<void> {
    const source = repoPath('test/tools/soak/slow-calls.c')
    const delays = [`-DSYNC_MS=${SYNC_MS}`, `-DDNS_MS=${dnsMs}`]
    execFileSync('cc', ['-std=c23', '-shared', '-fPIC', ...delays, '-o', this.#library, source, '-ldl'])
    const { brokers, controllers } = await freePorts({ controllers: 3, brokers: 3 })
    this.nodes.push(
      ...controllers.map((ports, index) => this.#createNode('controller', index + 1, ports)),
      ...brokers.map((ports, index) => this.#createNode('broker', index + 1, ports))
    )
    const targets = this.nodes.map(({ grpc }) => grpc)
    this.#injector = fork(builtPath('test/tools/soak/injector/main.ts'), targets, { detached: true })
    this.#injector.once('exit', () => this.#onFailure(new Error('the fault injector exited')))
    await this.#receiveStatus()
    for (const node of this.nodes) this.#configure(node)
    await Promise.all(this.nodes.map((node) => node.start()))
    for (const node of this.nodes) await node.ready()
  }

  /** Measures a node after a full garbage collection, which stalls the node and therefore replaces one of its pauses. */
  async measure(node: LocalNode): Promise<ProbeResult> {
    await this.#pauseAllExcept(node)
    await sleep(PAUSE_MS + RUN_MS.min)
    const socket = connect(`${node.dir}.probe`).setTimeout(RESPONSE_TIMEOUT_MS, () => {
      socket.destroy(new Error(`${node.name} did not respond within ${RESPONSE_TIMEOUT_MS} ms`))
    })
    const result = (await json(socket)) as ProbeResult
    await sleep(RUN_MS.min)
    await this.#pauseAllExcept(undefined)
    return result
  }

  /** SIGKILL also terminates a node that is suspended. */
  kill(): void {
    for (const node of this.nodes) node.kill('SIGKILL')
    this.#injector?.kill()
  }

  #pauseAllExcept(exempt: LocalNode | undefined): Promise<void> {
    this.#injector!.send(this.nodes.filter((node) => node !== exempt).map(({ pid }) => pid))
    return this.#receiveStatus()
  }

  async #receiveStatus(): Promise<void> {
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    this.proxies = (await once(this.#injector!, 'message', { signal }))[0] as InjectorStatus
  }

  #createNode(kind: LocalNode['kind'], id: number, ports: NodePorts & { readonly kafka?: number }): LocalNode {
    const dir = join(this.#dir, `${kind}-${id}`)
    return new LocalNode({
      registry: '',
      kind,
      id,
      dir,
      grpc: `${HOST}:${ports.grpc}`,
      http: `${HOST}:${ports.http}`,
      localHttp: `${HOST}:${ports.http}`,
      kafka: kind === 'broker' ? `${HOST}:${ports.kafka}` : '',
      // The nodes inherit no variables, because those could override the default settings.
      env: {
        [EPHEMERAL_DIR_VARIABLE]: this.#dir,
        LD_PRELOAD: this.#library,
        NODE_OPTIONS: `--expose-gc --import=${pathToFileURL(builtPath('test/tools/soak/probe/main.ts')).href}`,
        SOAK_CALLS: `${dir}.calls`,
        SOAK_PROBE: `${dir}.probe`,
        // With io_uring, file operations would bypass the library.
        UV_USE_IO_URING: '0'
      },
      ca: () => undefined,
      onUnexpectedExit: (node, code) => this.#onFailure(new Error(`${node.name} exited (${code}); ${node.tail()}`))
    })
  }

  /** The nodes know each other only by a host name and the port of a proxy. */
  #configure(node: LocalNode): void {
    const addressOf = (one: LocalNode) => this.proxies[this.nodes.indexOf(one)]!.address.replace(HOST, 'localhost')
    const controllers = this.nodes.filter(({ kind }) => kind === 'controller')
    const config = {
      'node.id': node.id,
      'cluster.id': 'soak',
      'data.dir': node.dir,
      listen: node.grpc,
      http: node.http,
      controllers: controllers.map((one) => `${one.id}@${addressOf(one)}`).join(','),
      ...(node.kind === 'broker' && {
        advertised: addressOf(node),
        'kafka.listen': node.kafka,
        'kafka.advertised': node.kafka,
        'log.retention.check.interval.ms': 5_000
      })
    }
    mkdirSync(node.dir)
    writeFileSync(node.configFile, JSON.stringify(config))
  }
}
