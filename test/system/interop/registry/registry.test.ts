// Tests third-party schema registry clients against the built-in registry, on an open cluster and on a secure one.

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseEnv } from 'node:util'

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import { createSerializer, externalRegistry } from '../../../../src/client/schema/index.ts'
import { failureOf } from '../../../support/failures.ts'
import { builtPath, repoPath } from '../../../support/paths.ts'
import { isSelected, type Environment } from '../clients.ts'
import { run, skip, tailOf } from '../external-program.ts'
import { Results } from '../results.ts'
import { checkExchange, checkIncompatibleChange, type Parties } from './registry-checks.ts'
import {
  findRegistryClient,
  REGISTRY_CLIENTS,
  type RegistryClient,
  type RegistryClientLookup
} from './registry-clients.ts'
import { PLACES, SAMPLES, type Sample, type SampleName } from './samples.ts'

const INSTALL_MS = 600_000
const COMMAND_MS = 60_000
/** One sample of each format, which all clients support. */
const ORDERS = [SAMPLES['avro-reference'], SAMPLES['protobuf-reference-and-64-bit'], SAMPLES['json-reference']]
const clients = REGISTRY_CLIENTS.filter(({ selector }) => isSelected('registry') || isSelected(selector))

describe('interop: schema registry clients', function () {
  if (clients.length === 0) return
  this.timeout(INSTALL_MS)
  const found = new Map<RegistryClient, RegistryClientLookup>()
  const results = new Results()
  let cluster: LocalCluster
  let weir: Weir
  let parties: Parties
  let topics = 0
  const newTopic = () => `orders-${topics++}`

  before(async () => {
    await Promise.all(clients.map(async (client) => found.set(client, await findRegistryClient(client))))
  })
  after(() => {
    results.print('client', [...ORDERS.map(({ type }) => type), 'secure'], clients)
  })

  /** Gives the current suite its own cluster. */
  function useCluster(secure: boolean): void {
    before(async () => {
      cluster = await LocalCluster.start({
        controllers: 1,
        brokers: 1,
        port: 'free',
        secure,
        schemaRegistry: true,
        logLevel: 'warn'
      })
      weir = await connect(secure ? readClientFile(cluster.clientFile!) : { bootstrap: cluster.bootstrap })
      // The registry's processes start on first use, which can exceed franz-go's 5 s timeout on an overloaded machine.
      const tls = secure ? readClientFile(cluster.clientFile!).tls : undefined
      const registry = externalRegistry({ url: cluster.schemaRegistries, tls, timeoutMs: COMMAND_MS })
      for (const { file, ...schema } of PLACES) await registry.register(`first-use-${file}`, schema)
      registry.close()
    })
    after(async () => {
      await weir?.close()
      await cluster?.close()
    })
  }

  /** Starts a client for the current suite. On a secure cluster, `shop` writes and `billing` reads. */
  function useClient(client: RegistryClient): void {
    before(function () {
      const lookup = found.get(client)!
      if ('missing' in lookup) return skip(this, lookup.missing)
      const start = (env: Environment) => lookup.start(cluster.schemaRegistries[0]!, cluster.kafkaBootstrap[0]!, env)
      const isSecure = cluster.clientFile !== undefined
      const writer = start(isSecure ? credentialsOf('shop') : {})
      parties = { weir, producer: weir.producer(), writer, reader: isSecure ? start(credentialsOf('billing')) : writer }
    })
    after(async () => {
      if ('missing' in found.get(client)!) return
      await Promise.all(
        [parties.writer, parties.reader].flatMap(({ registry, kafka }) => [registry.close(), kafka.close()])
      )
    })
  }

  function credentialsOf(user: string): Environment {
    const path = join(dirname(cluster.clientFile!), user)
    return { ...(parseEnv(readFileSync(`${path}.env`, 'utf8')) as Environment), KAFKA_CONF: `${path}.conf` }
  }

  async function command(...args: readonly string[]): Promise<void> {
    const result = await run(
      process.execPath,
      [builtPath('src/cli/main.ts'), ...args, '--client', cluster.clientFile!],
      { timeoutMs: COMMAND_MS }
    )
    expect(result.code, tailOf(result)).to.equal(0)
  }

  /** Runs the command in a row of the manual's table of subject ACLs. With `remove`, it undoes the command. */
  async function applyManual(row: string, verb: 'add' | 'remove' = 'add'): Promise<void> {
    const lines = readFileSync(repoPath('docs/reference/access.md'), 'utf8').split('\n')
    const [, args] = /`weir acl add (.+?)`/.exec(lines.find((line) => line.startsWith(`| ${row}`)) ?? '') ?? []
    expect(args, `the manual's row "${row}"`).to.be.a('string')
    await command('acl', verb, ...args!.replaceAll("'", '').split(' '))
  }

  describe('on an open cluster', () => {
    useCluster(false)
    for (const client of clients) {
      describe(client.name, () => {
        useClient(client)
        for (const order of ORDERS) {
          describe(order.type, () => {
            before(async () => {
              const place = PLACES.find(({ type }) => type === order.type)!
              await parties.writer.registry.register(place.file, place)
            })
            afterEach(function () {
              results.note(client.name, order.type, this.currentTest)
            })
            for (const [name, sample] of Object.entries(SAMPLES) as [SampleName, Sample][]) {
              if (sample.type !== order.type || client.lacks.includes(name)) continue
              for (const first of ['client', 'sdk'] as const) {
                if (first === 'client' && client.needsText?.includes(name) === true) continue
                it(`exchanges ${name}, first registered by the ${first}`, () =>
                  checkExchange(parties, newTopic(), sample, first))
              }
            }
            it('reports an incompatible change with its field', () =>
              checkIncompatibleChange(parties, `${newTopic()}-value`, order))
          })
        }
      })
    }
  })

  describe("on a secure cluster with the manual's ACLs", () => {
    useCluster(true)
    before(async () => {
      for (const { file, ...schema } of PLACES) await weir.schemas.register(file, schema)
      for (const user of ['shop', 'billing']) {
        await command('user', 'set', user, '--files', dirname(cluster.clientFile!))
        await command('acl', 'add', user, 'read', ...PLACES.map(({ file }) => `subject:${file}`))
      }
      await command('acl', 'add', 'shop', 'write', 'topic:orders-*')
      await command('acl', 'add', 'billing', 'read', 'topic:orders-*', 'group:*')
      await applyManual('A producer that registers schemas')
      await applyManual('Any other producer, or a consumer')
    })

    for (const client of clients) {
      describe(client.name, () => {
        useClient(client)
        if (client.name.startsWith('@kafkajs/')) {
          const row = `A producer that registers with \`${client.name}\``
          before(() => applyManual(row))
          after(() => applyManual(row, 'remove'))
        }
        afterEach(function () {
          results.note(client.name, 'secure', this.currentTest)
        })
        for (const order of ORDERS) {
          it(`exchanges ${order.type}`, () => checkExchange(parties, newTopic(), order, 'client'))
        }
        it('cannot register as a consumer, or read the schema of another subject', async () => {
          const { registry } = parties.reader
          const sample = SAMPLES['avro-decimal-and-timestamp']
          expect(String(await failureOf(registry.register('orders-denied', sample)))).to.match(/^Error: 403/)
          const { serializeJson } = await createSerializer(weir.schemas, { topic: 'payments', schema: sample.schema })
          const bytes = Buffer.from(serializeJson(sample.json)!).toString('base64')
          expect(String(await failureOf(registry.deserialize('payments', sample, bytes)))).to.match(/^Error: 403/)
        })
      })
    }
  })
})
