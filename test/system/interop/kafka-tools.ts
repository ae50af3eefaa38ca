// Installs and runs Kafka's command-line tools.

import type { ProgramResult } from './external-program.ts'
import { compileJava, type ClasspathLookup } from './jars.ts'
import { LineProcess } from './line-process.ts'

const POM = 'test/system/interop/clients/java-tools/pom.xml'
const SOURCE = 'test/system/interop/clients/java-tools/Tools.java'
const TOOL_MS = 120_000
const PACKAGE = 'org.apache.kafka.tools'

/** Returns the class path of Kafka's tools and of the Tools.java runner, or the reason why they are unavailable. */
export const findKafka = (): Promise<ClasspathLookup> => compileJava(POM, SOURCE)

/**
 * Returns the `java` arguments that run a tool in its own process. `name` is its class name within
 * org.apache.kafka.tools.
 */
export function toolCommand(classpath: string, name: string, args: readonly string[]): string[] {
  return [...flags(classpath), `${PACKAGE}.${name}`, ...args]
}

const flags = (classpath: string) => ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-cp', classpath]

/** Runs tools sequentially in one JVM, because starting a JVM takes seconds. */
export class KafkaTools {
  readonly #process: LineProcess

  constructor(classpath: string) {
    this.#process = new LineProcess('java', [...flags(classpath), 'Tools'])
  }

  async run(name: string, args: readonly string[]): Promise<ProgramResult> {
    return JSON.parse(
      await this.#process.request(JSON.stringify([`${PACKAGE}.${name}`, ...args]), TOOL_MS)
    ) as ProgramResult
  }

  close(): Promise<void> {
    return this.#process.close()
  }
}
