// Drives Probe.java, which does with Kafka's own client what the common client commands cannot.

import { compileJava } from '../jars.ts'
import { LineProcess } from '../line-process.ts'

const FOLDER = 'test/system/interop/clients/java'
const RESPONSE_MS = 120_000

export type Isolation = 'read_committed' | 'read_uncommitted'

export interface ProbedLog {
  readonly start: number
  readonly end: number
  /** Records also have their timestamp, its type, and their headers. */
  readonly records: readonly { readonly offset: number; readonly key: string; readonly value: string | null }[]
}

/** These commands apply to the source. */
type Command =
  | { readonly op: 'trim'; readonly topic: string; readonly partition: number; readonly offset: number }
  /** Replaces the leader epoch in all of a group's committed offsets. */
  | { readonly op: 'setEpoch'; readonly group: string; readonly epoch: number }
  | { readonly op: 'limit'; readonly clientId: string; readonly bytesPerSecond: number }
  | { readonly op: 'shareFromStart'; readonly group: string }
  /** A right has the form `READ TOPIC name`. */
  | { readonly op: 'allow'; readonly user: string; readonly rights: readonly string[] }
  /** `begin` leaves a transaction open until `commit`. The load runs transactions, and aborts every third. */
  | { readonly op: 'begin' | 'startLoad'; readonly topic: string }
  | { readonly op: 'commit' | 'stopLoad' }
  /** Waits for `count` more transactions of the load. */
  | { readonly op: 'awaitLoad'; readonly count: number }

export const findProbe = () => compileJava(`${FOLDER}/pom.xml`, `${FOLDER}/Probe.java`)

export class Probe {
  readonly #process: LineProcess

  constructor(classpath: string, source: string) {
    this.#process = new LineProcess('java', ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-cp', classpath, 'Probe', source])
  }

  /** Reads whole topics. The keys of the result have the form `topic-0`. */
  read(bootstrap: string, topics: readonly string[], isolation: Isolation) {
    return this.#request({ op: 'read', bootstrap, topics, isolation }) as Promise<Readonly<Record<string, ProbedLog>>>
  }

  async run(command: Command): Promise<void> {
    await this.#request(command)
  }

  kill(): void {
    this.#process.kill()
  }

  async #request(command: object): Promise<unknown> {
    const line = JSON.stringify(command)
    const { ok, error } = JSON.parse(await this.#process.request(line, RESPONSE_MS)) as { ok: unknown; error?: string }
    if (error !== undefined) throw new Error(`${line}: ${error}`)
    return ok
  }
}
