// Tests the order in which a broker tries the controllers.

import { expect } from 'chai'

import { ControllerLink } from '../../../../broker/cluster/controller-link.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { Recipient } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { findMismatch, misdirectedError } from '../../../../src/lib/rpc/recipient.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const endpoints = (...ids: number[]) => ids.map((id) => ({ id, address: `c${id}:1` }))

describe('ControllerLink', () => {
  // Found by swarm seed 174196. Each attempt can take until a timeout, so the link must not count failures first.
  it('tries the voters that another broker suggests at once, but not the outdated seeds', () => {
    const time = new FakeTime()
    const link = new ControllerLink({
      clock: time,
      timers: time,
      network: new FakeNetwork(time).node('b1:1'),
      logger: new FakeLogger(),
      controllers: () => endpoints(1, 2, 3)
    })
    link.learnVoters(link.current(), endpoints(1, 2))
    link.suggestVoters(endpoints(1, 4))
    const tried = Array.from({ length: 4 }, () => {
      const peer = link.current()
      link.switchController(peer)
      return peer.address
    })
    expect(tried).to.deep.equal(['c1:1', 'c2:1', 'c4:1', 'c1:1'])
  })

  /** The connection leads to the inactive controller 2 until a misdirected call closes it, and then to `activeId`. */
  async function callThroughStaleConnection(activeId: number) {
    const time = new FakeTime()
    let connectedId = 2
    const call = ({ recipient }: { recipient: Recipient }) => {
      const mismatch = findMismatch(recipient, '', { clusterId: '', node: `controller-${connectedId}` })
      if (mismatch === undefined)
        return connectedId === 2 ? Promise.reject(weirError('NOT_CONTROLLER', 'no leader')) : Promise.resolve('served')
      connectedId = activeId
      return Promise.reject(misdirectedError('', mismatch))
    }
    const link = new ControllerLink({
      clock: time,
      timers: time,
      network: { dial: (address: string) => ({ address, call }) } as never,
      logger: new FakeLogger(),
      controllers: () => endpoints(4)
    })
    return time.result(link.call(methods.brokerLink.register, {} as never, 1_000))
  }

  it('leaves a connection that leads to another controller, although that one names no leader', async () => {
    expect(await callThroughStaleConnection(4)).to.equal('served')
  })

  it('still accepts a controller whose id differs from the listed one', async () => {
    expect(await callThroughStaleConnection(9)).to.equal('served')
  })
})
