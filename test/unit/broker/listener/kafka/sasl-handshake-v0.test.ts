// Tests SaslHandshake v0, after which both sides send length-prefixed SASL tokens without a Kafka header.

import { expect } from 'chai'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectTls } from 'node:tls'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { LocalCluster } from '../../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../../../src/client/index.ts'
import { readResponse, writeRequest } from '../../../../../src/lib/kafka/api.ts'
import { metadata, saslHandshake } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { until } from '../../../../support/ledger.ts'

const HEADER = { version: 0, correlationId: 1, clientId: 'test' }
const HANDSHAKE = Buffer.concat(writeRequest(saslHandshake, HEADER, { mechanism: 'PLAIN' }))
const METADATA = Buffer.concat(writeRequest(metadata, HEADER, { topics: [] }))

function token(text: string): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), Buffer.from(text)])
  frame.writeInt32BE(frame.length - 4)
  return frame
}

describe('SaslHandshake v0', () => {
  let cluster: LocalCluster
  let ca: Buffer

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', secure: true, logLevel: 'error' })
    const options = readClientFile(cluster.clientFile!)
    ca = readFileSync(options.tls!.ca!)
    await using weir = await connect(options)
    await weir.admin.setUser('a', 'p')
  })
  after(() => cluster.close())

  /** Sends all frames at once, and returns the responses when all have arrived or the connection is closed. */
  async function exchange(...requests: readonly Buffer[]): Promise<Buffer[]> {
    const socket = connectTls({ ...parseAddress(cluster.kafkaBootstrap[0]!)!, ca })
    const responses: Buffer[] = []
    let received = Buffer.alloc(0)
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes])
      while (received.length >= 4 && received.length >= 4 + received.readInt32BE()) {
        responses.push(received.subarray(4, 4 + received.readInt32BE()))
        received = received.subarray(4 + received.readInt32BE())
      }
      if (responses.length === requests.length) socket.destroy()
    })
    socket.write(Buffer.concat(requests))
    await once(socket, 'close')
    return responses
  }

  it('authenticates with a token that is shorter than any request, and then serves requests', async () => {
    let responses: Buffer[] = []
    await until(async () => {
      responses = await exchange(HANDSHAKE, token('\0a\0p'), METADATA)
      return responses.length === 3 ? undefined : `closed after ${responses.length} responses`
    })
    expect(readResponse(saslHandshake, 0, responses[0]!).response).to.include({ errorCode: 0 })
    expect(responses[1]).to.have.length(0)
    expect(readResponse(metadata, 0, responses[2]!).response.brokers).to.have.length(1)
  })

  it('closes the connection after a wrong password, an empty token, or a request instead of a token', async () => {
    for (const wrong of [token('\0a\0wrong'), token(''), METADATA]) {
      expect(await exchange(HANDSHAKE, wrong, METADATA)).to.have.length(1)
    }
  })
})
