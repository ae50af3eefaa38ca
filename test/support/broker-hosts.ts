// Runs a controller and several hosts on loopback. Each host is a real `weir broker` command with its own ports.

import { spawn, type ChildProcess } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

import { LocalCluster } from '../../src/cli/local/local-cluster.ts'
import { PORT_STEP } from '../../src/cli/supervisor/process-numbers.ts'
import { connect } from '../../src/client/index.ts'
import type { Weir } from '../../src/client/types.ts'
import { readClientFile } from '../../src/lib/os/client-file.ts'
import { PARENT_PIPE_VARIABLE } from '../../src/lib/os/parent-pipe.ts'
import { PortReservations } from '../../src/lib/os/port-reservations.ts'
import { until } from './ledger.ts'
import { builtPath } from './paths.ts'
import { hasExited } from './process-exit.ts'

export const HOST_TIMEOUT_MS = 60_000

type Settings = Readonly<Record<string, string | number>>

/** One run of `weir broker`. */
export class HostRun {
  readonly lines: string[] = []
  readonly child: ChildProcess
  /** Resolves once the command and all of its brokers have exited. */
  readonly exited: Promise<number | string | null>
  #hasExited = false

  constructor(args: readonly string[], detached: boolean) {
    const command = [process.execPath, builtPath('src/cli/main.ts'), 'broker', ...args]
    // As under systemd, stdout and stderr are one socket.
    this.child = spawn('/bin/sh', ['-c', 'exec "$@" >&2', 'sh', ...command], {
      detached,
      env: { ...process.env, [PARENT_PIPE_VARIABLE]: '1' }
    })
    this.child.stdout!.resume()
    createInterface(this.child.stderr!).on('line', (line) => this.lines.push(line))
    this.exited = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        this.#hasExited = true
        resolve(this.#untilBrokersExit().then(() => code ?? signal))
      })
    })
  }

  #untilBrokersExit(): Promise<void> {
    const pids = this.events('started broker').map((event) => Number(event['pid']))
    return until(
      () => Promise.resolve(pids.every(hasExited) ? undefined : 'a broker is still running'),
      HOST_TIMEOUT_MS
    )
  }

  get output(): string {
    return this.lines.join('\n')
  }

  events(message: string): Settings[] {
    const events = this.lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Settings)
    return events.filter((event) => event['msg'] === message)
  }

  async logged(message: string, count = 1): Promise<this> {
    await until(() => {
      if (this.events(message).length >= count) return Promise.resolve(undefined)
      const reason = `"${message}" was not logged ${count} times:\n${this.output}`
      return this.#hasExited ? Promise.reject(new Error(reason)) : Promise.resolve(reason)
    }, HOST_TIMEOUT_MS)
    return this
  }

  pidOf(broker: number): number {
    return Number(this.events('started broker').findLast((event) => event['broker'] === broker)!['pid'])
  }

  /** Signals the supervisor and its brokers at once, as systemd does, and waits for their exit. */
  signalAll(signal: NodeJS.Signals): HostRun['exited'] {
    if (this.child.exitCode === null && this.child.signalCode === null) process.kill(-this.child.pid!, signal)
    return this.exited
  }
}

export interface BrokerHost {
  readonly settings: Settings
  readonly configFile: string
  start(...args: string[]): HostRun
}

export class BrokerHosts {
  readonly cluster: LocalCluster
  readonly clusterId: string
  readonly #runs: HostRun[] = []
  #nextPort: number | undefined
  readonly #ports = new PortReservations(() => {
    const port = this.#nextPort ?? 12_000 + Math.floor(Math.random() * 19_000)
    this.#nextPort = undefined
    return port
  })

  private constructor(cluster: LocalCluster) {
    this.cluster = cluster
    const settings = JSON.parse(readFileSync(cluster.controllers[0]!.configFile, 'utf8')) as Settings
    this.clusterId = String(settings['cluster.id'])
  }

  static async start({ secure = false } = {}): Promise<BrokerHosts> {
    return new BrokerHosts(await LocalCluster.start({ controllers: 1, brokers: 0, port: 'free', secure }))
  }

  /**
   * Configures a host, with ports for up to two processes. `signalAll` needs `detached`, but Linux may then schedule the
   * host as one group, which distorts a benchmark.
   */
  async add(id: number, more: Settings = {}, { detached = true } = {}): Promise<BrokerHost> {
    const dir = join(this.cluster.data, `host-${id}`)
    const settings = {
      'node.id': id,
      'cluster.id': this.clusterId,
      controllers: `1@${this.cluster.controllers[0]!.grpc}`,
      listen: await this.#reserveAddress(),
      http: await this.#reserveAddress(),
      'kafka.listen': await this.#reserveAddress(),
      'data.dir': dir,
      ...more
    }
    const configFile = `${dir}.json`
    writeFileSync(configFile, JSON.stringify(settings))
    const start = (...args: string[]) => {
      this.#runs.push(new HostRun(['--config', configFile, ...args], detached))
      return this.#runs.at(-1)!
    }
    return { settings, configFile, start }
  }

  async #reserveAddress(): Promise<string> {
    for (;;) {
      const port = await this.#ports.reserve()
      this.#nextPort = port + PORT_STEP
      if ((await this.#ports.reserve()) === port + PORT_STEP) return `127.0.0.1:${port}`
    }
  }

  connect(...hosts: readonly BrokerHost[]): Promise<Weir> {
    const { clientFile } = this.cluster
    return connect({
      ...(clientFile !== undefined && readClientFile(clientFile)),
      bootstrap: hosts.map(({ settings }) => String(settings['listen'])),
      timeoutMs: HOST_TIMEOUT_MS
    })
  }

  async close(): Promise<void> {
    for (const { child } of this.#runs) child.kill('SIGKILL')
    await Promise.all(this.#runs.map(({ exited }) => exited))
    this.cluster.killAll()
    await this.cluster.close()
    await this.#ports.release()
  }
}

/** Waits until exactly the brokers `ids`, in ascending order, are active. */
export function untilActive({ admin }: Weir, ids: readonly number[]): Promise<void> {
  return until(async () => {
    const { brokers } = await admin.describeCluster()
    const active = brokers.flatMap(({ id, state }) => (state === 'active' ? [id] : [])).sort((a, b) => a - b)
    return active.join() === ids.join() ? undefined : `active brokers: ${active.join()}`
  }, HOST_TIMEOUT_MS)
}
