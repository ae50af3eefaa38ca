// Runs Kafka's Java clients (Client.java) against Kafka or Weir, and parses their output.

import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { delimiter } from 'node:path'
import { createInterface } from 'node:readline'

import { repoPath } from '../../../../support/paths.ts'

/** The timeout of one command. */
const COMMAND_MS = 240_000
const FLAGS = [
  '-Xms1g',
  '-Xmx2g',
  // This collector leaves the most CPU time to the servers.
  '-XX:+UseSerialGC',
  `-Dlog4j2.configurationFile=${repoPath('test/tools/bench/peers/kafka/log4j2.xml')}`
]
const SOURCES = ['Client', 'LightClient', 'Load', 'Loopback'].map((name) =>
  repoPath(`test/tools/bench/peers/kafka/${name}.java`)
)
const CLASSES = repoPath('.cache/bench-clients')

export type BenchmarkMetrics = Readonly<Record<string, number>>

export interface ProduceLoad {
  readonly records: number
  readonly bytes: number
  /** The producer properties, as KEY=VALUE. */
  readonly properties: readonly string[]
}

interface ClientProcess {
  readonly process: ChildProcess
  readonly lines: AsyncIterator<string, undefined>
  stderr: string
}

export class KafkaClients {
  readonly #classpath: string
  readonly #launcher: readonly string[]
  #program: ClientProcess | undefined

  private constructor(classpath: string, launcher: readonly string[]) {
    this.#classpath = classpath
    this.#launcher = launcher
  }

  static compile(classpath: string): KafkaClients {
    execFileSync('javac', [
      '-J-XX:TieredStopAtLevel=1',
      '-proc:none',
      '-encoding',
      'UTF-8',
      '-cp',
      classpath,
      '-d',
      CLASSES,
      ...SOURCES
    ])
    return new KafkaClients(`${CLASSES}${delimiter}${classpath}`, [])
  }

  /** Returns clients in a second JVM, whose command line starts with `launcher`. */
  launchedBy(launcher: readonly string[]): KafkaClients {
    return new KafkaClients(this.#classpath, launcher)
  }

  /** Runs a command of Client.java and returns its JSON result. The header of Client.java lists the commands. */
  async client(...args: readonly string[]): Promise<BenchmarkMetrics> {
    const out = await this.#command(args)
    const line = out.find((one) => one.startsWith('{'))
    if (line === undefined) throw new Error(`Client.java ${args[0]} printed no result: ${out.join('\n')}`)
    return JSON.parse(line) as BenchmarkMetrics
  }

  /**
   * Runs ProducerPerformance unthrottled, and returns the steady-state rates. The first quarter of the run is excluded.
   */
  async produce(bootstrap: string, topic: string, of: ProduceLoad): Promise<BenchmarkMetrics> {
    const out = await this.#command([
      'produce',
      '--bootstrap-server',
      bootstrap,
      '--topic',
      topic,
      '--num-records',
      String(of.records),
      '--warmup-records',
      String(Math.floor(of.records / 4)),
      '--record-size',
      String(of.bytes),
      '--throughput',
      '-1',
      '--command-property',
      ...of.properties
    ])
    const line = out
      .map((one) => /([\d.]+) records\/sec \(([\d.]+) MB\/sec\), [\d.]+ ms avg latency/.exec(one))
      .findLast((found) => found !== null)
    if (!line) throw new Error(`cannot parse the output of ProducerPerformance: ${out.join('\n')}`)
    return { recordsPerSecond: Number(line[1]), mibPerSecond: Number(line[2]) }
  }

  /** Kills the JVM. The next command starts a new one. */
  close(): void {
    this.#program?.process.kill('SIGKILL')
    this.#program = undefined
  }

  /** All commands run in the same warm JVM, so calls must not overlap. */
  async #command(words: readonly string[]): Promise<readonly string[]> {
    this.#program ??= this.#start()
    const program = this.#program
    const timer = setTimeout(() => {
      this.close()
    }, COMMAND_MS)
    program.process.stdin!.write(`${words.join('\t')}\n`)
    const out: string[] = []
    try {
      for (;;) {
        const { value, done } = await program.lines.next()
        if (done === true) {
          this.close()
          throw new Error(
            `Client.java exited or timed out (${COMMAND_MS / 1000} s) during ${words[0]}: ${program.stderr}`
          )
        }
        if (value.startsWith('failed: ')) throw new Error(`Client.java ${words.slice(0, 3).join(' ')} ${value}`)
        if (value === 'done') return out
        out.push(value)
      }
    } finally {
      clearTimeout(timer)
    }
  }

  #start(): ClientProcess {
    const words = [...this.#launcher, 'java', ...FLAGS, '-cp', this.#classpath, 'Client']
    const process = spawn(words[0]!, words.slice(1), { stdio: 'pipe' })
    const program: ClientProcess = {
      process,
      lines: createInterface(process.stdout)[Symbol.asyncIterator](),
      stderr: ''
    }
    process.stderr.setEncoding('utf8').on('data', (text: string) => {
      program.stderr = `${program.stderr}${text}`.slice(-2_000)
    })
    process.on('error', (error) => {
      program.stderr = error.message
    })
    process.stdin.on('error', () => {
      /* the process has exited, which #command detects when its stdout ends */
    })
    return program
  }
}
