// Tests the limits on how much a secure node reads, decodes and buffers for a client that has not authenticated.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectHttp2, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2'
import { connect as connectTls } from 'node:tls'

import { expect } from 'chai'

import { parseAddress } from '../../../src/lib/base/address.ts'
import { withTimeout } from '../../../src/lib/base/async.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../src/client/index.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { systemTimers } from '../../../src/lib/os/system.ts'
import { frameHead, frameKind } from '../../../src/lib/rpc/direct-frames.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

const KIB = 1024
const MIB = 1024 * KIB
const SASL_BYTES_MAX = 512 * KIB
const GRPC = {
  invalidArgument: '3',
  permissionDenied: '7',
  resourceExhausted: '8',
  aborted: '10',
  unauthenticated: '16'
}
const HEALTH = '/grpc.health.v1.Health'
const REFLECTION = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'
const AUTHORIZATION = `Basic ${Buffer.from('a:p').toString('base64')}`
const MALFORMED = Buffer.concat([frameHead(0, 1), Buffer.from([0xff])])

describe('limits before authentication', () => {
  let cluster: LocalCluster
  let ca: Buffer
  const cleanUps: (() => void)[] = []

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', secure: true, logLevel: 'error' })
    const options = readClientFile(cluster.clientFile!)
    ca = readFileSync(options.tls!.ca!)
    await using weir = await connect(options)
    await weir.admin.setUser('a', 'p')
    await weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 1 })
  })
  afterEach(() => {
    for (const cleanUp of cleanUps.splice(0)) cleanUp()
  })
  after(() => cluster.close())

  describe('on the Kafka port', () => {
    async function handshake(version: number): Promise<KafkaClient> {
      const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!, { ca })
      cleanUps.push(() => {
        client.close()
      })
      await client.send(saslHandshake, version, { mechanism: 'PLAIN' })
      return client
    }
    const authenticate = (client: KafkaClient, authBytes: Buffer) =>
      client.send(saslAuthenticate, 1, { authBytes }).then(
        ({ errorCode }) => errorCode,
        () => 'closed'
      )

    it('accepts a SASL message of up to 512 KiB, and closes the connection on a larger one', async () => {
      expect(await authenticate(await handshake(1), Buffer.alloc(SASL_BYTES_MAX - 100))).to.equal(58)
      expect(await authenticate(await handshake(1), Buffer.alloc(SASL_BYTES_MAX))).to.equal('closed')
    })

    it('closes the connection on the length prefix of an oversized token after SaslHandshake v0', async function () {
      this.timeout(8_000)
      const client = await handshake(0)
      client.write(frameHead(0, SASL_BYTES_MAX + 1).subarray(1))
      await client.closed
    })

    it('serves a large request pipelined after authentication, but limits the size of re-authentication', async () => {
      const client = await handshake(1)
      const topics = Array.from({ length: 3_000 }, (_, index) => ({ name: String(index).padEnd(240, 'x') }))
      const [code, response] = await Promise.all([
        authenticate(client, Buffer.from('\0a\0p')),
        client.send(metadata, 4, { topics, allowAutoTopicCreation: false })
      ])
      expect([code, response.topics.length]).to.deep.equal([0, 3_000])
      // Unlike in Kafka, a session that does not expire can be re-authenticated.
      expect(await client.send(saslHandshake, 1, { mechanism: 'PLAIN' })).to.include({ errorCode: 0 })
      expect(await authenticate(client, Buffer.alloc(SASL_BYTES_MAX))).to.equal('closed')
    })
  })

  describe('on the gRPC port', () => {
    function dial(address = cluster.bootstrap[0]!): ClientHttp2Session {
      const session = connectHttp2(`https://${address}`, { ca }).on('error', () => {
        /* 'close' follows */
      })
      cleanUps.push(() => {
        session.destroy()
      })
      return session
    }

    /**
     * Starts a call and sends `bytes` without ending the request. Returns the request and a promise of its gRPC status.
     */
    function call(session: ClientHttp2Session, path: string, bytes: Buffer, authorization?: string) {
      const request = session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        authorization
      })
      request
        .on('error', () => {
          /* errors occur only after the status has been received */
        })
        .resume()
        .write(bytes)
      const status = new Promise<unknown>((resolve) => {
        const take = (headers: IncomingHttpHeaders) => {
          if ('grpc-status' in headers) resolve(headers['grpc-status'])
        }
        request.on('response', take).on('trailers', take)
      })
      return { request, status }
    }

    it('authenticates the caller before it decodes a request', async () => {
      const statusOf = (path: string, authorization?: string) => {
        const { request, status } = call(dial(), path, MALFORMED, authorization)
        request.end()
        return status
      }
      expect(await statusOf(methods.data.getMetadata.path)).to.equal(GRPC.unauthenticated)
      expect(await statusOf(methods.data.getMetadata.path, AUTHORIZATION)).to.equal(GRPC.invalidArgument)
      expect(await statusOf(methods.replica.knownEpoch.path, AUTHORIZATION)).to.equal(GRPC.permissionDenied)
      expect(await statusOf(methods.replica.fetchStream.path)).to.equal(GRPC.aborted)
    })

    it('rejects a caller without waiting for its request', async function () {
      this.timeout(8_000)
      expect(await call(dial(), methods.data.produce.path, frameHead(0, 15 * MIB)).status).to.equal(
        GRPC.unauthenticated
      )
    })

    it('accepts only small messages for the health and reflection services', async function () {
      this.timeout(8_000)
      for (const path of [`${HEALTH}/Check`, `${HEALTH}/Watch`, REFLECTION]) {
        expect(await call(dial(), path, frameHead(0, 16 * KIB + 1)).status).to.equal(GRPC.resourceExhausted)
      }
    })

    it('limits the number of concurrent health and reflection calls per connection', async function () {
      this.timeout(8_000)
      const session = dial()
      const open = Array.from({ length: 32 }, () => call(session, REFLECTION, Buffer.alloc(0)))
      expect(await call(session, REFLECTION, Buffer.alloc(0)).status).to.equal(GRPC.resourceExhausted)
      for (const { request } of open) request.end()
      await Promise.all(open.map(({ request }) => once(request, 'close')))
      const next = call(session, `${HEALTH}/Check`, frameHead(0, 0))
      next.request.end()
      expect(await next.status).to.equal('0')
    })

    it('rejects a call whose user was removed while the request was still arriving', async () => {
      await using weir = await connect(readClientFile(cluster.clientFile!))
      await weir.admin.setUser('b', 'p')
      const session = dial()
      const send = (bytes: Buffer) => call(session, methods.data.getMetadata.path, bytes, `Basic ${btoa('b:p')}`)
      const complete = () => {
        const { request, status } = send(frameHead(0, 0))
        request.end()
        return status
      }
      await until(async () => ((await complete()) === '0' ? undefined : 'the user is unknown'))
      const slow = send(frameHead(0, 0))
      await complete()
      await weir.admin.removeUser('b')
      await until(async () => ((await complete()) === GRPC.unauthenticated ? undefined : 'the user is still known'))
      slow.request.end()
      expect(await slow.status).to.equal(GRPC.unauthenticated)
    })

    it('closes connections that do not authenticate within 10 s, and keeps the others', async () => {
      const user = dial()
      const getMetadata = () => {
        const { request, status } = call(user, methods.data.getMetadata.path, frameHead(0, 0), AUTHORIZATION)
        request.end()
        return status
      }
      const streaming = dial()
      call(streaming, methods.data.produceStream.path, Buffer.alloc(0), AUTHORIZATION)
      expect(await getMetadata()).to.equal('0')
      const direct = connectTls({ ...parseAddress(cluster.bootstrap[0]!)!, ca }).on('error', () => {
        /* the server may reset the connection */
      })
      cleanUps.push(() => {
        direct.destroy()
      })
      direct.resume().write(frameHead(frameKind.open, 100))
      const closed = [dial(), direct].map(
        (one) =>
          new Promise((resolve) => {
            one.once('close', resolve)
          })
      )
      await withTimeout(systemTimers(), Promise.all(closed), 25_000, () => new Error('a connection is still open'))
      expect(await getMetadata()).to.equal('0')
      expect(streaming.destroyed).to.equal(false)
    })
  })
})
