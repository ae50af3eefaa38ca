// Tests a broker with several Kafka listeners (mTLS, SASL and plaintext), each with its own advertised address.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { freePorts } from '../../../src/cli/local/local-ports.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { scratch } from '../../support/scratch.ts'

const PASSWORD = 'p'

describe('multiple Kafka listeners', () => {
  const newDir = scratch('listeners')
  let cluster: LocalCluster
  let admin: Weir
  let ports: readonly number[]

  before(async () => {
    ports = (await freePorts({ controllers: 0, brokers: 3 })).brokers.map(({ kafka }) => kafka)
    const [inside, outside, plain] = ports
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'error',
      brokerConfig: {
        'kafka.listen': `INSIDE://127.0.0.1:${inside},OUTSIDE://127.0.0.1:${outside},OLD://127.0.0.1:${plain}`,
        'kafka.advertised': 'OUTSIDE://kafka.example:443',
        'kafka.security': 'OUTSIDE:SASL_SSL,OLD:PLAINTEXT',
        'sasl.enabled.mechanisms': 'PLAIN'
      }
    })
    admin = await connect(readClientFile(cluster.clientFile!))
    await admin.admin.setUser('alice', PASSWORD)
  })
  after(async () => {
    await admin.close()
    await cluster.close()
  })

  async function brokersFor(client: KafkaClient): Promise<string> {
    const { brokers } = await client.send(metadata, 9, { topics: [] })
    client.close()
    return brokers.map(({ host, port }) => `${host}:${port}`).join()
  }

  it('advertise the address of the listener that the client connected to', async () => {
    const { tls } = readClientFile(cluster.clientFile!)
    const ca = readFileSync(tls!.ca!)
    const cert = readFileSync(tls!.cert!)
    const [inside, outside, plain] = ports.map((port) => `127.0.0.1:${port}`)
    expect(await brokersFor(await KafkaClient.connect(inside!, { ca, cert, key: cert }))).to.equal(inside)
    const client = await KafkaClient.connect(outside!, { ca })
    await client.send(saslHandshake, 1, { mechanism: 'PLAIN' })
    await client.send(saslAuthenticate, 1, { authBytes: Buffer.from(`\0alice\0${PASSWORD}`) })
    expect(await brokersFor(client)).to.equal('kafka.example:443')
    expect(await brokersFor(await KafkaClient.connect(plain!))).to.equal(plain)
  })

  it('reject unauthenticated clients on the TLS and SASL listeners', async () => {
    const { tls } = readClientFile(cluster.clientFile!)
    const ca = readFileSync(tls!.ca!)
    const isRejected = async (port: number) => {
      const client = await KafkaClient.connect(`127.0.0.1:${port}`, { ca })
      return client.send(metadata, 9, { topics: [] }).then(
        () => false,
        () => true
      )
    }
    expect(await Promise.all(ports.slice(0, 2).map(isRejected))).to.deep.equal([true, true])
  })
})
