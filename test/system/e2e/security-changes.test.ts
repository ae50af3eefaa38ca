// Removes a user, removes an ACL and renews the certificates under load. Each change must take effect within two
// seconds, and no request of another user may fail.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'

import { parseAddress } from '../../../src/lib/base/address.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'

const SETTINGS = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }
const PASSWORD = 'secret'
const LIMIT_MS = 2_000

type Act = () => Promise<unknown>

describe('security changes under load', () => {
  const newDir = scratch('security-changes')
  let cluster: LocalCluster
  let admin: Weir
  let tls: { readonly ca: string }

  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 2,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'error',
      brokerConfig: SETTINGS,
      controllerConfig: SETTINGS
    })
    const file = readClientFile(cluster.clientFile!)
    admin = await connect(file)
    tls = { ca: file.tls!.ca! }
    await admin.admin.createTopic({ name: 't', partitions: 2, replicationFactor: 2 })
    for (const user of ['bystander', 'leaver', 'reader']) {
      await admin.admin.setUser(user, PASSWORD)
      await admin.admin.addAcls(
        ['READ', 'WRITE'].map((operation) => ({
          principal: `User:${user}`,
          operation,
          resourceType: 'TOPIC',
          resourceName: 't'
        }))
      )
    }
  })
  after(async () => {
    await admin.close()
    await cluster.close()
  })

  const asUser = (user: string) => connect({ bootstrap: cluster.bootstrap, tls, user, password: PASSWORD })

  /** Opens a producer and a consumer. Returns two functions: the first sends a record, and the second polls. */
  async function busy(weir: Weir): Promise<readonly Act[]> {
    const producer = weir.producer()
    const consumer = weir.consumer({ topics: ['t'], from: 'start' })
    const acts = [() => producer.send({ topic: 't', value: 'v' }), () => consumer.poll(LIMIT_MS)]
    for (const act of acts) await act()
    return acts
  }

  /**
   * Calls each function in `acts` repeatedly until it fails. Asserts that each error has the given `name`, and returns
   * the elapsed time in ms.
   */
  async function untilRejected(name: string, acts: readonly Act[]): Promise<number> {
    const startMs = performance.now()
    await Promise.all(
      acts.map(async (act) => {
        try {
          for (;;) await act()
        } catch (error) {
          expect(error).to.have.property('name', name)
        }
      })
    )
    return performance.now() - startMs
  }

  function serialNumberAt(address: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const socket = connectTls({ ...parseAddress(address)!, ca: readFileSync(tls.ca) }, () => {
        resolve(socket.getPeerCertificate().serialNumber)
        socket.destroy()
      })
      socket.on('error', reject)
    })
  }

  /** Issues a new certificate to every node. Returns the time in ms until every port presents the new certificate. */
  async function renew(): Promise<number> {
    const nodes = [...cluster.controllers, ...cluster.brokers]
    const addresses = [...nodes.flatMap(({ grpc, http }) => [grpc, http]), ...cluster.kafkaBootstrap]
    const former = await Promise.all(addresses.map(serialNumberAt))
    const { clusterId } = await admin.admin.describeCluster()
    await secureNodes(
      join(cluster.data, 'secure'),
      clusterId,
      nodes.map(({ id, kind }) => ({ kind, id, hosts: ['127.0.0.1', 'localhost'] })),
      30
    )
    const startMs = performance.now()
    for (const address of addresses) {
      await until(async () =>
        former.includes(await serialNumberAt(address)) ? `${address} still presents the old certificate` : undefined
      )
    }
    return performance.now() - startMs
  }

  it('take effect within two seconds and do not affect other users', async () => {
    const bystander = await asUser('bystander')
    const producer = bystander.producer({ lingerMs: 0 })
    const kafka = new Kafka({
      brokers: cluster.kafkaBootstrap,
      logLevel: logLevel.NOTHING,
      ssl: { ca: readFileSync(tls.ca) },
      retry: { retries: 0 },
      sasl: { mechanism: 'scram-sha-256', username: 'bystander', password: PASSWORD }
    })
    const kafkaProducer = kafka.producer()
    await kafkaProducer.connect()
    const stop = new AbortController()
    let served = 0
    const load = async (act: () => Promise<unknown>) => {
      while (!stop.signal.aborted) {
        await act()
        served++
      }
    }
    const others = Promise.all([
      load(() => producer.send({ topic: 't', value: 'v' })),
      load(() => kafkaProducer.send({ topic: 't', messages: [{ value: 'v' }] }))
    ])

    const [leaver, reader] = await Promise.all([asUser('leaver'), asUser('reader')])
    const ofLeaver = await busy(leaver)
    const ofReader = await busy(reader)
    await admin.admin.removeUser('leaver')
    const removedMs = await untilRejected('SASL_AUTHENTICATION_FAILED', [
      ...ofLeaver,
      () => leaver.producer().send({ topic: 't', value: 'v' })
    ])
    await admin.admin.removeAcls({ principal: 'User:reader' })
    const forbiddenMs = await untilRejected('TOPIC_AUTHORIZATION_FAILED', ofReader)
    const renewedMs = await renew()
    const late = await asUser('bystander')
    await late.producer().send({ topic: 't', value: 'v' })
    stop.abort()
    await others
    console.log(
      `    user removal took ${Math.round(removedMs)} ms, ACL removal ` +
        `${Math.round(forbiddenMs)} ms, certificate renewal ${Math.round(renewedMs)} ms; ` +
        `${served} requests of other users succeeded, 0 failed`
    )
    expect(Math.max(removedMs, forbiddenMs, renewedMs)).to.be.lessThan(LIMIT_MS)
    await Promise.all([kafkaProducer.disconnect(), ...[bystander, leaver, reader, late].map((weir) => weir.close())])
  })
})
