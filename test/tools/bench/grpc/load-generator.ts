// Builds the Go program in load/ with stubs generated from proto/, and runs its workloads.

import { once } from 'node:events'
import { cpSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

import type { LocalNode } from '../../../../src/cli/local/local-node.ts'
import { repoPath } from '../../../support/paths.ts'
import { killChild, startChild } from '../../../system/interop/child-processes.ts'
import { run, tailOf, versionOf } from '../../../system/interop/external-program.ts'
import { installOnce, installPython } from '../../../system/interop/installed.ts'

const SOURCES = 'test/tools/bench/grpc/load'
const PROTOS = ['common', 'data', 'records'].map((name) => `weir/v1/${name}.proto`)
const BUILD_MS = 600_000
const WORKLOAD_MS = 180_000

/** The flags of load/main.go. */
export interface Load {
  readonly topic: string
  readonly count: number
  readonly group?: string
  readonly perCall?: number
  readonly callers?: number
  readonly paced?: boolean
  readonly warmUp?: number
}

export interface LoadResult {
  readonly records: number
  readonly seconds: number
  readonly p50Ms: number
  readonly p99Ms: number
}

/** Returns the path of the program. protoc comes from the Python environment of the interoperability tests. */
export async function buildLoadGenerator(): Promise<string> {
  const version = versionOf('go', 'version')
  if (version === undefined) throw new Error('go not found on the PATH')
  const python = await installPython('test/system/interop/clients/python/requirements.txt')
  if ('missing' in python) throw new Error(python.missing)
  const built = await installOnce({
    kind: 'go',
    salt: version,
    inputs: [
      ...readdirSync(repoPath(SOURCES)).map((name) => `${SOURCES}/${name}`),
      ...PROTOS.map((name) => `src/proto/${name}`)
    ],
    fill: async (directory) => {
      cpSync(repoPath(SOURCES), directory, { recursive: true })
      const limit = { timeoutMs: BUILD_MS }
      const plugins = await run('go', ['build', '-C', directory, '-o', 'bin/', 'tool'], limit)
      if (plugins.code !== 0) return plugins
      const outputs = ['go', 'go-grpc'].flatMap((name) => [
        `--plugin=${directory}/bin/protoc-gen-${name}`,
        `--${name}_out=module=weir:${directory}`
      ])
      const protoc = ['-m', 'grpc_tools.protoc', `--proto_path=${repoPath('src/proto')}`, ...outputs, ...PROTOS]
      const stubs = await run(join(python.directory, 'bin', 'python'), protoc, limit)
      return stubs.code === 0 ? run('go', ['build', '-C', directory, '-o', 'program'], limit) : stubs
    }
  })
  if ('missing' in built) throw new Error(built.missing)
  return join(built.directory, 'program')
}

/** Runs workloads that are given only the addresses of one broker. */
export class LoadGenerator {
  readonly #program: string
  readonly #broker: LocalNode

  constructor(program: string, broker: LocalNode) {
    this.#program = program
    this.#broker = broker
  }

  /** `launcher` is a command that runs the program, such as that of a delayed link. */
  async run(workload: string, load: Load, launcher: readonly string[] = []): Promise<LoadResult> {
    const [command, ...rest] = [...launcher, this.#program, ...this.#argumentsOf(workload, load)]
    const result = await run(command!, rest, { timeoutMs: WORKLOAD_MS })
    if (result.code !== 0) throw new Error(`${workload} exited with ${result.code}: ${tailOf(result)}`)
    return JSON.parse(result.out) as LoadResult
  }

  /** Calls `measure` while `load.count` subscriptions are open. Rejects if one of them ends. */
  async whileSubscribed<T>(load: Load, measure: () => Promise<T>): Promise<T> {
    const child = startChild(this.#program, this.#argumentsOf('idle', load), { stdio: ['pipe', 'pipe', 'inherit'] })
    try {
      return await Promise.race([
        once(child.stdout!, 'data', { signal: AbortSignal.timeout(WORKLOAD_MS) }).then(measure),
        once(child, 'exit').then(() => Promise.reject(new Error('an idle subscription failed')))
      ])
    } finally {
      killChild(child)
    }
  }

  #argumentsOf(workload: string, load: Load): string[] {
    const { grpc, kafka } = this.#broker
    return [...Object.entries({ ...load, grpc, kafka }).map(([name, value]) => `-${name}=${value}`), workload]
  }
}
