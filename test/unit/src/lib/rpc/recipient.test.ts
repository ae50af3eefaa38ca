// Tests over loopback that a listener executes only the calls that are meant for it, and that callers then reconnect.

import { Client, credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js'
import { expect } from 'chai'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { stream, unary, type NodeIdentity, type Peer, type Recipient } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { DescribeNodeResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { dialNode, mismatchOf } from '../../../../../src/lib/rpc/recipient.ts'
import { FakeDns } from '../../../../support/fake-dns.ts'
import { requireLoopbackAddress } from '../../../../support/host-features.ts'
import { until } from '../../../../support/ledger.ts'

const FIRST = '127.0.0.1'
const SECOND = '127.0.0.2'
const OWN = { clusterId: 'prod', clusterUuid: 'u1', node: 'broker-1' }
const { describeNode } = methods.node

function ping(peer: Peer): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const pings = peer.open(methods.replica.ping)
    pings.handle({
      message: (message) => {
        resolve(message)
        pings.destroy('done')
      },
      close: reject
    })
    pings.send({ brokerId: 1 })
  })
}

const TRANSPORTS = {
  'a unary call': { options: {}, send: (peer: Peer) => peer.call(describeNode, {}, 10_000) },
  'a gRPC stream': { options: { direct: new Map() }, send: ping },
  'a direct connection': { options: {}, send: ping }
}

describe('the recipient of', () => {
  const opened: { close(graceMs: number): unknown }[] = []
  let dns: FakeDns
  let executed: string[]
  let hosts = 0
  let port = 0

  beforeEach(() => {
    opened.push((dns = new FakeDns()))
    executed = []
    port = 0
  })
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close(0)
  })

  async function listen(ip: string, identity: NodeIdentity, hasHandlers = true): Promise<void> {
    const handlers = [
      unary(describeNode, (_request, { authorization }) => {
        executed.push(`${ip} ${authorization}`)
        return Promise.resolve({} as DescribeNodeResponse)
      }),
      stream(methods.replica.ping, (pings, { authorization }) => {
        executed.push(`${ip} ${authorization}`)
        pings.handle({ message: () => void pings.send({}), close: noop })
      })
    ]
    const listener = await grpcNetwork().listen(`${ip}:${port}`, hasHandlers ? handlers : [], undefined, () => identity)
    opened.push(listener)
    port = parseAddress(listener.address)!.port
  }

  function newName(...ips: string[]): string {
    const name = `recipient-${++hosts}.invalid`
    dns.hosts.set(name, ips)
    return name
  }

  for (const [transport, { options, send }] of Object.entries(TRANSPORTS)) {
    describe(transport, () => {
      const network = grpcNetwork({ ...options, tls: { dial: undefined, authorization: () => 'Bearer t' } })
      const dial = (host: string, recipient: Recipient) => {
        const peer = dialNode(network, `${host}:${port}`, recipient)
        opened.push(peer)
        return peer
      }
      const outcome = (peer: Peer) =>
        send(peer).then(
          () => undefined,
          (error: unknown) => mismatchOf(error)?.reason ?? `unexpected: ${String(error)}`
        )

      it('is checked in every field that it has', async () => {
        await listen(FIRST, OWN)
        const wrong = [
          [{ ...OWN, clusterId: 'test' }, 'cluster prod, not to cluster test'],
          [{ ...OWN, clusterId: 'a b/\n' }, 'cluster prod, not to cluster a?b??'],
          [
            { ...OWN, clusterUuid: 'u2' },
            'with the UUID u1, not u2: if it was restored or re-created, restart this client'
          ],
          [{ ...OWN, node: 'broker-10' }, 'broker 1, not to broker 10'],
          [{ node: 'controller-1' }, 'broker 1, not to controller 1'],
          [{ node: 'controller' }, 'broker 1, not to a controller']
        ] as const
        for (const [recipient, reason] of wrong) expect(await outcome(dial(FIRST, recipient))).to.include(reason)
        expect(executed).to.deep.equal([])
        const right = [OWN, {}, { clusterId: 'prod' }, { node: 'broker' }]
        for (const recipient of right) await send(dial(FIRST, recipient))
        expect(executed).to.deep.equal(right.map(() => `${FIRST} Bearer t`))
      })

      it('cannot be confirmed by a node without metadata, if it has a UUID', async () => {
        await listen(FIRST, { ...OWN, clusterUuid: undefined })
        expect(await outcome(dial(FIRST, OWN))).to.equal('broker 1 has not loaded its metadata yet')
      })

      it('is found once DNS has caught up, even if the wrong node lacks the method', async function () {
        await requireLoopbackAddress(this, SECOND)
        await listen(FIRST, { ...OWN, node: 'controller-1' }, false)
        await listen(SECOND, OWN)
        const name = newName(FIRST)
        const peer = dial(name, OWN)
        expect(await outcome(peer)).to.include('controller 1, not to broker 1')
        dns.hosts.set(name, [SECOND])
        await until(() => outcome(peer))
      })

      it('is found among the addresses of a name', async function () {
        await requireLoopbackAddress(this, SECOND)
        await listen(FIRST, { ...OWN, clusterId: 'test' })
        await listen(SECOND, OWN)
        const peer = dial(newName(FIRST, SECOND), OWN)
        await until(() => outcome(peer))
        expect(executed).to.deep.equal([`${SECOND} Bearer t`])
      })
    })
  }

  it('a call of a plain gRPC client is checked, and a mismatch ends the connection', async () => {
    await listen(FIRST, OWN)
    const client = new Client(`${FIRST}:${port}`, credentials.createInsecure())
    opened.push(client)
    const call = (clusterId: string) =>
      new Promise<ServiceError | null>((resolve) => {
        const metadata = new Metadata()
        metadata.set('weir-cluster-id', clusterId)
        client.makeUnaryRequest(describeNode.path, () => Buffer.alloc(0), String, {}, metadata, resolve)
      })
    expect(await call('prod')).to.equal(null)
    const channel = client.getChannel()
    const connected = channel.getConnectivityState(false)
    expect(await call('test')).to.include({ code: status.UNAVAILABLE })
    await until(() => (channel.getConnectivityState(false) === connected ? 'still connected' : undefined))
    expect(await call('prod')).to.equal(null)
    expect(executed).to.have.length(2)
  })

  it('a call that only brokers serve is a broker, so that a plain client retries after reaching a controller', async () => {
    await listen(FIRST, { ...OWN, node: 'controller-1' })
    const client = new Client(`${FIRST}:${port}`, credentials.createInsecure())
    opened.push(client)
    const error = await new Promise<ServiceError | null>((resolve) => {
      client.makeUnaryRequest(methods.records.publish.path, () => Buffer.alloc(0), String, {}, resolve)
    })
    expect(error).to.include({ code: status.UNAVAILABLE })
    expect(error!.details).to.include('belongs to controller 1, not to a broker')
  })
})
