// Drives a program that implements the registry commands of ../clients/README.md.

import type { LineProcess } from '../line-process.ts'
import type { CommandResponse } from '../program.ts'
import type { Sample, SchemaFile } from './samples.ts'

const RESPONSE_TIMEOUT_MS = 60_000

export class RegistryProgram {
  readonly #process: LineProcess

  constructor(process: LineProcess) {
    this.#process = process
  }

  /** Returns the schema's id. */
  register(subject: string, schema: SchemaFile): Promise<number> {
    return this.#request({ op: 'register', subject, ...schema }) as Promise<number>
  }

  /** Registers the sample's schema for the topic, and returns its value in base64. */
  serialize(topic: string, sample: Sample): Promise<string> {
    return this.#request({ op: 'serialize', topic, ...sample }) as Promise<string>
  }

  /** Returns the value as JSON text. The program must fetch the schema. */
  deserialize(topic: string, { type, file, message }: Sample, bytes: string): Promise<string> {
    return this.#request({ op: 'deserialize', topic, type, file, message, bytes }) as Promise<string>
  }

  close(): Promise<void> {
    return this.#process.close()
  }

  async #request(command: object): Promise<unknown> {
    const line = await this.#process.request(JSON.stringify(command), RESPONSE_TIMEOUT_MS)
    const response = JSON.parse(line) as CommandResponse
    if ('ok' in response) return response.ok
    throw new Error(`${response.error}: ${response.message}`)
  }
}
