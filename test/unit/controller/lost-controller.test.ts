// Tests which requests are retried when the controller that is handling them is lost.

import { expect } from 'chai'

import { OPEN_ACCESS } from '../../../src/lib/access/authorizer.ts'
import { adminCalls } from '../../../broker/cluster/admin-calls.ts'
import { ControllerLink } from '../../../broker/cluster/controller-link.ts'
import { adminService } from '../../../broker/listener/grpc/admin-service.ts'
import type { ActiveController } from '../../../controller/active-controller.ts'
import { Forwarder } from '../../../controller/service/forwarder.ts'
import { CancellableDelays } from '../../../controller/service/cancellable-delays.ts'
import { fault } from '../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { unary, type Handler } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

const { createTopics, deleteTopics, listTopics } = methods.admin
const TIMEOUT_MS = 5_000
const caller = { principal: ANONYMOUS, timeoutMs: TIMEOUT_MS }
const never = () =>
  new Promise<never>(() => {
    /* The controller dies before it responds. */
  })

describe('a controller lost during a request', () => {
  let time: FakeTime
  let network: FakeNetwork

  beforeEach(async () => {
    time = new FakeTime()
    network = new FakeNetwork(time)
    await serve('first', unary(listTopics, never), unary(createTopics, never))
  })

  const serve = (node: string, ...handlers: readonly Handler[]) => network.node(node).listen(`${node}:1`, handlers)

  function callsOfBroker(first = 'first:1') {
    const link = new ControllerLink({
      clock: time,
      timers: time,
      logger: new FakeLogger(),
      network: network.node('broker'),
      controllers: () => [
        { id: 1, address: first },
        { id: 2, address: 'second:1' }
      ]
    })
    return adminCalls(link, { brokerId: 1, brokerEpoch: () => 1 })
  }

  it('a broker retries the request on the next controller, unless it may have changed something', async () => {
    const topics = () => Promise.resolve({ topics: [] })
    await serve('second', unary(listTopics, topics), unary(createTopics, topics))
    const calls = callsOfBroker()
    const listed = calls.listTopics({}, caller)
    const created = calls
      .createTopics({ topics: [], validateOnly: false, requestId: '' }, caller)
      .catch((error: unknown) => error)
    await time.advance(10)
    network.kill('first')
    expect(await time.result(listed)).to.deep.equal({ topics: [] })
    expect(await time.result(created)).to.include({ name: 'NETWORK_EXCEPTION' })
  })

  it("a broker retries a gRPC client's change under one request id, which it chooses if the client has not", async () => {
    const ids: string[] = []
    const record = (respond: () => Promise<{ topics: [] }>) =>
      unary(deleteTopics, ({ requestId }) => {
        ids.push(requestId)
        return respond()
      })
    await network.node('first').listen('first:2', [record(never)])
    await serve(
      'second',
      record(() => Promise.resolve({ topics: [] }))
    )
    await serve('broker', ...adminService(callsOfBroker('first:2'), seededRandom(1)))
    const broker = network.node('client').dial('broker:1')
    const send = (requestId: string) => broker.call(deleteTopics, { names: ['a'], requestId }, TIMEOUT_MS)
    const deleted = send('')
    await time.advance(10)
    network.kill('first')
    expect(await time.result(deleted)).to.deep.equal({ topics: [] })
    await time.result(send(''))
    await time.result(send('chosen'))
    const [first, retry, next, chosen] = ids
    expect(first).to.match(/^\w{32}$/)
    expect([retry, chosen]).to.deep.equal([first, 'chosen'])
    expect(next).not.to.equal(first)
  })

  it('a standby that forwarded the request handles it itself after becoming active', async () => {
    const controller = {
      isActive: false,
      notController: () => ({
        ...fault('NOT_CONTROLLER', 'standby'),
        leader: { id: 1, address: 'first:1', leaderEpoch: 1 }
      })
    }
    const forwarder = new Forwarder({
      isMember: () => true,
      controller: controller as unknown as ActiveController,
      network: network.node('standby'),
      clock: time,
      timers: time,
      delays: new CancellableDelays(time),
      access: OPEN_ACCESS
    })
    await serve(
      'standby',
      forwarder.active(listTopics, () => Promise.resolve({ topics: [] }))
    )
    const listed = network.node('client').dial('standby:1').call(listTopics, {}, TIMEOUT_MS)
    await time.advance(10)
    controller.isActive = true
    network.kill('first')
    expect(await time.result(listed)).to.deep.equal({ topics: [] })
  })
})
