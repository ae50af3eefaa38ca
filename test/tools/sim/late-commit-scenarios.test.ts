// Tests an offset commit that timed out in the SDK and reaches the coordinator after a later commit. This can happen
// when the first request was sent over a connection that has since been replaced.

import { expect } from 'chai'

import { connect } from '../../../src/client/index.ts'
import { NetworkError, type MessageStream, type Network, type Peer } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { drain, produce, valuesOf } from './scenario-records.ts'
import { scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['t'], delivery: 'at-most-once' } as const

/** A network on which the first commit request times out, and is delivered when the test calls `deliverCommit`. */
class DelayingNetwork implements Pick<Network, 'dial'> {
  readonly #network: Pick<Network, 'dial'>
  deliverCommit: (() => Promise<unknown>) | undefined
  joinStream: Pick<MessageStream<unknown, unknown>, 'destroy'> | undefined

  constructor(network: Pick<Network, 'dial'>) {
    this.#network = network
  }

  dial(address: string): Peer {
    const peer = this.#network.dial(address)
    return {
      address,
      call: (method, request, timeoutMs) => {
        const send = () => peer.call(method, request, timeoutMs)
        if (method.path !== methods.groups.commitOffsets.path || this.deliverCommit !== undefined) return send()
        this.deliverCommit = send
        return Promise.reject(new NetworkError('TIMEOUT', 'no response'))
      },
      open: (method) => {
        const stream = peer.open(method)
        if (method.path === methods.groups.join.path) this.joinStream = stream
        return stream
      },
      close: () => {
        peer.close()
      }
    }
  }
}

describe('a commit that arrives after a later one', () => {
  for (const rejoins of [false, true]) {
    it(`does not move the offset back${rejoins ? ' after the member has reconnected' : ''}`, () =>
      scenario(91, 2, async ({ cluster, weir, world }) => {
        const ports = cluster.clientPorts('delayed')
        const network = new DelayingNetwork(ports.network)
        const delayed = await connect({
          bootstrap: cluster.brokers.map(({ address }) => address),
          ports: { ...ports, network: { ...ports.network, dial: (address) => network.dial(address) } }
        })
        const member = delayed.consumer(MEMBER)
        for (const value of ['a', 'b']) {
          await produce(weir, 't', [value])
          expect(valuesOf(await member.poll(10_000))).to.deep.equal([value])
        }
        if (rejoins) {
          network.joinStream!.destroy('reset')
          await world.sleep(1_000)
        }
        await Promise.allSettled([network.deliverCommit!()])
        await member.close()
        expect(await drain(weir.consumer(MEMBER))).to.deep.equal([])
      }))
  }
})
