// Plants a secret in every setting and address that a running cluster accepts from a client, and looks for it in the
// errors, the audit log, the other log lines and the history.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'
import * as fc from 'fast-check'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { ADMIN_KEYS } from '../../../src/lib/config/admin-keys.ts'
import { incrementalAlterConfigs } from '../../../src/lib/kafka/messages/config-messages.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import {
  expectNoSecret,
  KAFKA_SECRETS,
  MISTYPED_SECRETS,
  plantedSecrets,
  type Planted
} from '../../support/planted-secrets.ts'

/** The audit log drops rejected changes beyond 100 in 10 s, so each cluster gets fewer, with many settings in each. */
const SETTINGS_PER_REQUEST = 6
const KAFKA_RESOURCES = { topic: [2, 't'], broker: [4, ''], group: [32, 'g'] } as const

describe('a secret that a client sends to a cluster', () => {
  const ports = new PortReservations()
  let unused: string
  let cluster: LocalCluster
  let weir: Weir
  let kafka: KafkaClient
  let errors: string[]

  beforeEach(async () => {
    unused = `127.0.0.1:${await ports.reserve()}`
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', logLevel: 'debug' })
    weir = await connect({ bootstrap: cluster.bootstrap })
    kafka = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    errors = []
    await weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 1 })
  })

  afterEach(async () => {
    kafka.close()
    await weir.close()
    await cluster.close()
    await ports.release()
  })

  async function attempt(call: () => Promise<unknown>): Promise<void> {
    await call().catch((error: Error & { hint?: string }) => errors.push(`${error.stack} ${error.hint}`))
  }

  async function alterWithKafka(resourceType: number, resourceName: string, entries: readonly string[][]) {
    const configs = entries.map(([name, value]) => ({ name: name!, configOperation: 0, value: value! }))
    const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false }
    errors.push(JSON.stringify(await kafka.send(incrementalAlterConfigs, 1, request)))
  }

  /** Returns the audit log. */
  async function expectCleanOutputs(): Promise<string> {
    const lines = [...cluster.controllers, ...cluster.brokers].flatMap(({ logFile }) =>
      readFileSync(logFile, 'utf8').trim().split('\n')
    )
    const audit = lines.filter((line) => line.includes('"msg":"audit"')).join('\n')
    expectNoSecret('the audit log', audit)
    expectNoSecret('the log', lines.join('\n'))
    expectNoSecret('an error', errors.join('\n'))
    expectNoSecret('the history', JSON.stringify(await weir.admin.listHistory({ limit: 1000 })))
    expect(audit).to.not.contain('"unlogged"')
    return audit
  }

  const check = (plant: (planted: Planted, shift: number) => Promise<void>) =>
    fc.assert(fc.asyncProperty(plantedSecrets(unused), fc.nat(), plant), { numRuns: 1, endOnFailure: true })

  it('is hidden under the name of a Kafka secret, and under any name that Weir does not know', () =>
    check(async ({ secret }) => {
      for (const name of [...KAFKA_SECRETS, ...MISTYPED_SECRETS, 'ssl.keystore.pw', 'x']) {
        await alterWithKafka(4, '1', [[name, secret]])
        await alterWithKafka(8, '1', [[name, secret]])
        await attempt(() => weir.admin.createTopic({ name: 'new', configs: { 'retention.ms': '77', [name]: secret } }))
      }
      const audit = await expectCleanOutputs()
      expect(audit).to.contain(String.raw`{\"key\":\"ssl.keystore.password\",\"value\":\"[hidden]\"}`)
      expect(audit).to.contain(String.raw`{\"key\":\"retention.ms\",\"value\":\"77\"}`)
    }))

  it('is hidden in the value of every setting', () =>
    check(async ({ values }, shift) => {
      for (const scope of ['topic', 'broker', 'group'] as const) {
        const [type, name] = KAFKA_RESOURCES[scope]
        const keys = Object.keys(ADMIN_KEYS[scope])
        const entries = keys.map((key, index) => [key, values[(index + shift) % values.length]!])
        for (let at = 0; at < entries.length; at += SETTINGS_PER_REQUEST)
          await alterWithKafka(type, name, entries.slice(at, at + SETTINGS_PER_REQUEST))
        // A dry run is not audited, so each setting can have an error of its own.
        for (const [key, value] of entries)
          await attempt(() => weir.admin.alterConfigs({ scope, name }, { set: { [key!]: value! }, validateOnly: true }))
      }
      expect(await expectCleanOutputs()).to.contain('[hidden]')
    }))

  it('is hidden in the addresses of mirrors, controllers and buckets, and in names', () =>
    check(async ({ secret, values }) => {
      const { admin } = weir
      const sasl = { mechanism: 'PLAIN', username: 'a', password: secret } as const
      for (const value of values) {
        await attempt(() => admin.createMirror({ name: 'm', source: { bootstrap: [value], sasl } }))
        await attempt(() => admin.updateMirror('m', { schemaRegistry: { url: value, user: 'a', password: secret } }))
        await attempt(() => admin.addController({ id: 7, address: value }))
        await attempt(() => admin.restoreCluster({ from: value }))
        await attempt(() => admin.createTopic({ name: value }))
        await attempt(() =>
          admin.alterConfigs({ scope: 'group', name: value }, { set: { 'share.auto.offset.reset': 'earliest' } })
        )
      }
      expect(await expectCleanOutputs()).to.contain('CreateMirror')
    }))
})
