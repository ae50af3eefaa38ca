// Kafka's own client programs, run against whoever speaks its protocol, and what they printed.

import { spawn, type ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'

import { repoPath } from '../../../support/paths.ts'

/** A command that takes longer is given up. */
const COMMAND_MS = 240_000
const FLAGS = [
  '-Xmx512m',
  '-XX:+UseG1GC',
  `-Dlog4j2.configurationFile=${repoPath('test/bench/peers/kafka/log4j2.xml')}`
]
const CLIENT = repoPath('test/bench/peers/kafka/Client.java')

export type Figures = Readonly<Record<string, number>>

export interface Production {
  readonly records: number
  readonly bytes: number
  /** KEY=VALUE of the producer. */
  readonly properties: readonly string[]
}

interface Program {
  readonly process: ChildProcess
  readonly lines: AsyncIterator<string, undefined>
  said: string
}

export class KafkaClients {
  readonly #classpath: string
  readonly #programs = new Set<Program>()
  /** Of these, those that have nothing to do, the latest last. */
  readonly #idle: Program[] = []

  constructor(classpath: string) {
    this.#classpath = classpath
  }

  /** What Client.java says; its head has the verbs. */
  async client(...args: readonly string[]): Promise<Figures> {
    const out = await this.#command(args)
    const line = out.find((one) => one.startsWith('{'))
    if (line === undefined) throw new Error(`Client.java ${args[0]} said nothing: ${out.join('\n')}`)
    return JSON.parse(line) as Figures
  }

  /** ProducerPerformance at full speed: its steady state, after the first quarter. */
  async produce(bootstrap: string, topic: string, of: Production): Promise<Figures> {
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
    if (!line) throw new Error(`ProducerPerformance said nothing known: ${out.join('\n')}`)
    return { recordsPerSecond: Number(line[1]), mibPerSecond: Number(line[2]) }
  }

  close(): void {
    for (const program of this.#programs) this.#end(program)
  }

  #end(program: Program): void {
    program.process.kill('SIGKILL')
    this.#programs.delete(program)
  }

  /** In a process that has nothing else to do: what is warm stays in use. */
  async #command(words: readonly string[]): Promise<readonly string[]> {
    const program = this.#idle.pop() ?? this.#start()
    const timer = setTimeout(() => {
      this.#end(program)
    }, COMMAND_MS)
    program.process.stdin!.write(`${words.join('\t')}\n`)
    const out: string[] = []
    try {
      for (;;) {
        const { value, done } = await program.lines.next()
        if (done === true) {
          throw new Error(
            `Client.java ended, or was ended after ${COMMAND_MS / 1000} s, in ${words[0]}: ${program.said}`
          )
        }
        const failed = value.startsWith('failed: ')
        if (failed || value === 'done') this.#idle.push(program)
        if (failed) throw new Error(`Client.java ${words.slice(0, 3).join(' ')} ${value}`)
        if (value === 'done') return out
        out.push(value)
      }
    } finally {
      clearTimeout(timer)
    }
  }

  #start(): Program {
    const process = spawn('java', [...FLAGS, '-cp', this.#classpath, CLIENT], { stdio: 'pipe' })
    const program: Program = { process, lines: createInterface(process.stdout)[Symbol.asyncIterator](), said: '' }
    process.stderr.setEncoding('utf8').on('data', (text: string) => {
      program.said = `${program.said}${text}`.slice(-2_000)
    })
    process.on('error', (error) => {
      program.said = error.message
    })
    process.stdin.on('error', () => {
      /* it is gone: the end of its output says so */
    })
    this.#programs.add(program)
    return program
  }
}
