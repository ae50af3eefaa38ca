// Installs and drives the share consumer of Kafka's Java client (clients/java/ShareClient.java).

import { compileJava, type ClasspathLookup } from './jars.ts'
import { LineProcess } from './line-process.ts'
import { within } from './within.ts'

const POM = 'test/system/interop/clients/java/pom.xml'
const SOURCE = 'test/system/interop/clients/java/ShareClient.java'
const TIMEOUT_MS = 120_000

export interface SharedRecord {
  readonly value: string
  readonly count: number
}

export const findShareConsumer = (): Promise<ClasspathLookup> => compileJava(POM, SOURCE)

export class JavaShareConsumer implements Disposable {
  readonly #process: LineProcess

  /** `name` is both the group and the topic. `properties` have the form KEY=VALUE. */
  constructor(classpath: string, bootstrap: readonly string[], name: string, ...properties: readonly string[]) {
    const flags = ['-Xmx128m', '-XX:TieredStopAtLevel=1', '-cp', classpath]
    this.#process = new LineProcess('java', [...flags, 'ShareClient', bootstrap.join(), name, name, ...properties])
  }

  poll(waitMs = 200): Promise<readonly SharedRecord[]> {
    return this.#request({ op: 'poll', waitMs })
  }

  /** Polls until records arrive. */
  async receive(): Promise<readonly SharedRecord[]> {
    let records: readonly SharedRecord[] = []
    await within(TIMEOUT_MS, async () => ((records = await this.poll()).length > 0 ? undefined : 'no records'))
    return records
  }

  /** Acknowledges the records of the last poll, and resolves with the names of the exceptions. */
  commit(...types: readonly ('ACCEPT' | 'RELEASE' | 'REJECT' | 'RENEW')[]): Promise<readonly string[]> {
    return this.#request({ op: 'commit', types })
  }

  /** Writes to the topic with Kafka's producer, which sets the due time as a header. */
  async send(...jobs: readonly { key: string; value: string; deliverAt?: number }[]): Promise<void> {
    await this.#request({ op: 'send', jobs })
  }

  async close(): Promise<void> {
    await this.#request({ op: 'close' })
  }

  kill(): void {
    this.#process.kill()
  }

  [Symbol.dispose](): void {
    this.kill()
  }

  async #request<T>(command: object): Promise<T> {
    const response = JSON.parse(await this.#process.request(JSON.stringify(command), TIMEOUT_MS)) as {
      readonly ok: T
      readonly error?: string
    }
    if (response.error !== undefined) throw new Error(response.error)
    return response.ok
  }
}
