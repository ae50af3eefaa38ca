// Starts a single-node Kafka on free ports, for tests that compare Weir with Kafka or mirror topics from it.

import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

import { KafkaCluster } from '../../tools/bench/peers/kafka/kafka-cluster.ts'
import { findJars, type ClasspathLookup } from './jars.ts'

const FIRST_PORT = 14_000
const LAST_PORT = 14_980
/** The number that `KafkaCluster` adds to the broker port to get the controller port. */
export const CONTROLLER_DISTANCE = 10

export const findRealKafka = (): Promise<ClasspathLookup> => findJars('test/tools/bench/peers/kafka/pom.xml')

export async function startRealKafka(
  classpath: string,
  dir: string,
  settings: Readonly<Record<string, string>> = {}
): Promise<KafkaCluster> {
  const kafka = new KafkaCluster(classpath, dir, await freePort(), { nodes: 1, settings, isMeasured: false })
  await kafka.start().catch(async (error: unknown) => {
    await kafka.close()
    throw error
  })
  return kafka
}

/**
 * Finds a free port. Kafka does not bind the port until many seconds later, so concurrent tests could pick the same
 * one. To make that unlikely, the search starts at a random port number.
 */
export async function freePort(): Promise<number> {
  const count = LAST_PORT - FIRST_PORT + 1
  const start = randomInt(count)
  for (let tried = 0; tried < count; tried++) {
    const port = FIRST_PORT + ((start + tried) % count)
    if ((await isFree(port)) && (await isFree(port + CONTROLLER_DISTANCE))) return port
  }
  throw new Error(`no free port for Kafka from ${FIRST_PORT} to ${LAST_PORT}`)
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1')
  if (
    !(await once(server, 'listening').then(
      () => true,
      () => false
    ))
  )
    return false
  await once(server.close(), 'close')
  return true
}
