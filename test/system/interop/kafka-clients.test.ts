// Tests Kafka clients in many languages against one cluster: each client's features, and whether each can read the
// others' records. CLIENTS=java,kcat selects a subset, and BOOTSTRAP=host:port uses another cluster, such as a real
// Kafka.

import { randomBytes } from 'node:crypto'

import { noop } from '../../../src/lib/base/async.ts'
import { CHECKS, CODECS, expectSame, ODD } from './client-checks.ts'
import { SELECTED as clients, type Client, type ClientLookup } from './clients.ts'
import { skip } from './external-program.ts'
import { LogPosition, type ClientProgram } from './program.ts'
import { ClusterUnderTest } from './cluster-under-test.ts'
import { Results } from './results.ts'
import { SideBySide } from './side-by-side.ts'

const INSTALL_MS = 600_000
/** The timeout for all checks of all clients together. */
const ALL_MS = 600_000
/** A random suffix that keeps topic names unique across runs against the same cluster. */
const run = randomBytes(4).toString('hex')

const checksOf = ({ lacks }: Client) => CHECKS.filter(({ needs }) => !needs.some((one) => lacks.includes(one)))

describe('interop: Kafka clients', function () {
  this.timeout(INSTALL_MS + ALL_MS)
  const programs = new Map<Client, ClientProgram>()
  const missing = new Map<Client, string>()
  const sideBySide = new SideBySide()
  let cluster: ClusterUnderTest

  before(async () => {
    const found = new Map<Client, ClientLookup>()
    await Promise.all(
      clients.map(async (client) => {
        found.set(client, await client.find())
      })
    )
    cluster = await ClusterUnderTest.open()
    sideBySide.start(
      [...found].map(([client, what]) => {
        const address = cluster.addressesFor(client.protocol)
        if ('missing' in what) missing.set(client, what.missing)
        else if (address === undefined) missing.set(client, 'the BOOTSTRAP cluster does not support this protocol')
        if ('missing' in what || address === undefined) return []
        const second = () => what.start(address)
        const program = second()
        programs.set(client, program)
        return checksOf(client).map(({ name, run: perform }, index) => ({
          name: `${client.name} ${name}`,
          run: () => perform({ cluster, program, second, lacks: client.lacks, topic: `${client.name}-${index}-${run}` })
        }))
      })
    )
  })
  after(async () => {
    await Promise.all([...programs.values()].map((program) => program.close()))
    await cluster?.[Symbol.asyncDispose]()
  })

  const checks = new Results()
  for (const client of clients) {
    describe(client.name, () => {
      before(function () {
        if (missing.has(client)) skip(this, missing.get(client)!)
      })
      afterEach(function () {
        checks.note(client.name, this.currentTest!.title, this.currentTest)
      })
      for (const { name } of checksOf(client)) it(name, () => sideBySide.outcomeOf(`${client.name} ${name}`))
    })
  }
  after(() => {
    checks.print(
      'client',
      CHECKS.map(({ name }) => name)
    )
  })

  describe("read each other's records", () => {
    const matrix = new Results()
    const written = new Map<Client, Promise<string>>()

    before(() => {
      for (const [client, program] of programs) {
        const writing = write(client, program)
        writing.catch(noop)
        written.set(client, writing)
      }
      sideBySide.start(
        [...programs].map(([reader, program]) =>
          [...programs.keys()]
            .filter((writer) => writer !== reader)
            .map((writer) => ({
              name: `${writer.name} to ${reader.name}`,
              run: () => read(writer, reader, program)
            }))
        )
      )
    })

    /**
     * Creates a topic and writes the edge-case records once with each codec. The snappy records go to partition 1, and
     * all other records go to partition 0.
     */
    async function write(client: Client, program: ClientProgram): Promise<string> {
      const topic = `from-${client.name}-${run}`
      await cluster.createTopic(topic, 2)
      for (const codec of CODECS) {
        await program.produce({ topic, codec, partition: codec === 'snappy' ? 1 : 0, records: ODD })
      }
      return topic
    }

    async function read(writer: Client, reader: Client, program: ClientProgram): Promise<void> {
      const topic = await written.get(writer)!
      const lacks = [...writer.lacks, ...reader.lacks]
      const sent = CODECS.slice(1).flatMap(() => ODD)
      expectSame(await program.read({ topic, from: LogPosition.START, count: sent.length }), sent, lacks)
      if (reader.lacks.includes('read framed snappy')) return
      expectSame(await program.read({ topic, partition: 1, from: LogPosition.START, count: ODD.length }), ODD, lacks)
    }

    for (const writer of clients) {
      for (const reader of clients.filter((other) => other !== writer)) {
        const name = `${writer.name} to ${reader.name}`
        it(name, async function () {
          if (missing.has(writer) || missing.has(reader)) return this.skip()
          await sideBySide.outcomeOf(name)
        })
      }
    }
    afterEach(function () {
      const [writer, reader] = this.currentTest!.title.split(' to ')
      matrix.note(writer!, reader!, this.currentTest)
    })
    after(() => {
      matrix.print(
        'writer',
        clients.map(({ name }) => name)
      )
    })
  })
})
