// Tests broker registration, heartbeats, controller failover and draining.

import { expect } from 'chai'

import { BrokerLifecycle } from '../../../../broker/cluster/broker-lifecycle.ts'
import { ControllerLink } from '../../../../broker/cluster/controller-link.ts'
import { MetadataLoader } from '../../../../broker/cluster/metadata-loader.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { stream, unary, type MessageStream } from '../../../../src/lib/ports.ts'
import type { WatchRequest, WatchResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { ClusterClock } from '../../../../src/lib/time/cluster-clock.ts'
import { clockOf, FakeTime } from '../../../support/fake-time.ts'

const HEARTBEAT_MS = 100

/** A fake controller whose responses to registrations and heartbeats are set by the test. */
class FakeController {
  readonly id: number
  readonly heartbeats: WatchRequest[] = []
  registrations = 0
  rejection: Fault | undefined
  /** The response to each heartbeat, or undefined to send none. */
  response: Partial<WatchResponse> | undefined = { fenced: false }
  #stream: MessageStream<WatchResponse, WatchRequest> | undefined

  constructor(id: number) {
    this.id = id
  }

  async listen(network: FakeNetwork): Promise<void> {
    await network.node(`c${this.id}`).listen(`c${this.id}`, [
      unary(methods.brokerLink.register, () => {
        this.registrations++
        return Promise.resolve({
          status: statusOf(this.rejection),
          brokerEpoch: this.id * 10 + this.registrations,
          clusterId: 'c'
        })
      }),
      stream(methods.brokerLink.watch, (incoming) => {
        this.#stream = incoming
        incoming.handle({
          message: (heartbeat) => {
            this.heartbeats.push(heartbeat)
            if (this.response !== undefined) this.send(this.response)
          },
          close: () => {}
        })
      })
    ])
  }

  send(response: Partial<WatchResponse>): void {
    this.#stream!.send({
      controllerEpoch: this.id,
      controllerId: this.id,
      status: okStatus,
      fromOffset: -1,
      toOffset: -1,
      image: false,
      records: [],
      fenced: false,
      shouldShutdown: false,
      hasMore: false,
      recordsBefore: 0,
      ...response
    })
  }
}

async function createFixture(addressOf = (id: number) => `c${id}`) {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  const logger = new FakeLogger()
  const controllers = [new FakeController(1), new FakeController(2)] as const
  for (const controller of controllers) await controller.listen(network)
  const states: string[] = []
  const rejections: string[] = []
  /** Simulates a blocked event loop. This time is added to the broker's clock without firing any timers. */
  const busy = { ms: 0 }
  const lifecycle = new BrokerLifecycle({
    clock: clockOf({ monotonicMs: () => time.monotonicMs() + busy.ms, wallMs: () => time.wallMs() }),
    timers: time,
    logger,
    heartbeatMs: HEARTBEAT_MS,
    metadata: new MetadataLoader(logger, time, time),
    link: new ControllerLink({
      clock: time,
      timers: time,
      network: network.node('b7'),
      logger,
      controllers: () => controllers.map(({ id }) => ({ id, address: addressOf(id) }))
    })
  })
  lifecycle.start({
    clock: new ClusterClock(time),
    stored: { hasReplicas: false, topicIds: [] },
    registration: () => ({
      clusterId: 'c',
      brokerId: 7,
      incarnationId: 'i',
      address: 'b7',
      httpAddress: '',
      kafkaAddress: '',
      rack: '',
      previousBrokerEpoch: -1,
      directoryId: 'd'
    }),
    storage: () => ({ full: false, replicasMax: 100, failedReplicas: 0, damaged: [] }),
    unpublishedFile: () => undefined,
    disconnectedPeers: () => [],
    suspectedPeers: () => [],
    onState: (state) => {
      states.push(state)
    },
    onRejected: (reason) => {
      rejections.push(reason)
    }
  })
  return {
    busy,
    logger,
    time,
    network,
    lifecycle,
    states,
    rejections,
    first: controllers[0],
    second: controllers[1]
  }
}

describe('broker lifecycle', () => {
  it("uses the lower of its own heartbeat interval and the controller's limit", async () => {
    const { first, lifecycle, time } = await createFixture()
    const heartbeatsPerSecond = async (response: Partial<WatchResponse>) => {
      first.response = response
      await time.advance(2 * HEARTBEAT_MS)
      first.heartbeats.length = 0
      await time.advance(1_000)
      return first.heartbeats.length
    }
    expect(await heartbeatsPerSecond({ maxHeartbeatIntervalMs: 25 })).to.equal(40)
    expect(await heartbeatsPerSecond({ maxHeartbeatIntervalMs: 500 })).to.equal(10)
    expect(await heartbeatsPerSecond({ maxHeartbeatIntervalMs: 0 }), 'the lower bound').to.equal(100)
    expect(await heartbeatsPerSecond({}), 'an earlier release').to.equal(10)
    lifecycle.close()
  })

  it('registers once, becomes active when unfenced, and sends heartbeats', async () => {
    const { first, lifecycle, states, time } = await createFixture()
    first.response = { fenced: true }
    await time.advance(50)
    expect([lifecycle.state, lifecycle.brokerEpoch]).to.deep.equal(['fenced', 11])
    first.response = { fenced: false }
    await time.advance(10 * HEARTBEAT_MS)
    expect([first.registrations, states]).to.deep.equal([1, ['fenced', 'active']])
    expect(first.heartbeats).to.have.length(11)
    expect(first.heartbeats.every(({ brokerEpoch, brokerId }) => brokerId === 7 && brokerEpoch === 11)).to.equal(true)
    first.send({ fenced: true })
    await time.settle()
    expect(lifecycle.state).to.equal('fenced')
    lifecycle.close()
  })

  it('sends a heartbeat during long synchronous work only when one is overdue', async () => {
    const { busy, first, lifecycle, time } = await createFixture()
    await time.advance(50)
    const before = first.heartbeats.length
    lifecycle.sendHeartbeatIfOverdue()
    busy.ms = 3 * HEARTBEAT_MS
    for (let count = 0; count < 5; count++) lifecycle.sendHeartbeatIfOverdue()
    await time.advance(5)
    expect(first.heartbeats).to.have.length(before + 1)
    lifecycle.close()
  })

  it('switches controllers after four unanswered heartbeats and keeps its registration', async () => {
    const { first, lifecycle, second, time } = await createFixture()
    await time.advance(50)
    first.response = undefined
    await time.advance(4 * HEARTBEAT_MS)
    expect(second.heartbeats).to.deep.equal([])
    await time.advance(2 * HEARTBEAT_MS)
    expect([second.registrations, second.heartbeats[0]?.brokerEpoch, lifecycle.state]).to.deep.equal([0, 11, 'active'])
    lifecycle.close()
  })

  it('reports in its heartbeats that responses have been missing for more than two intervals', async () => {
    const { first, lifecycle, time } = await createFixture()
    await time.advance(HEARTBEAT_MS * 1.5)
    const missesResponses = () => first.heartbeats.at(-1)!.missesResponses
    first.response = undefined
    await time.advance(HEARTBEAT_MS)
    expect(missesResponses()).to.equal(false)
    await time.advance(HEARTBEAT_MS)
    first.response = { fenced: false }
    await time.advance(HEARTBEAT_MS)
    expect(missesResponses()).to.equal(true)
    await time.advance(HEARTBEAT_MS)
    expect(missesResponses()).to.equal(false)
    lifecycle.close()
  })

  it('logs each unreachable controller address immediately and then every 30 s', async () => {
    const { lifecycle, logger, time } = await createFixture((id) => `mistyped${id}`)
    const logged = () =>
      logger.lines
        .filter(({ text }) => text.startsWith('cannot reach controller'))
        .map(({ fields }) => fields['address'])
    await time.advance(1_000)
    expect(logged()).to.deep.equal(['mistyped1', 'mistyped2'])
    await time.advance(40_000)
    expect(logged()).to.have.length(4)
    lifecycle.close()
  })

  it("follows a standby controller's hint to the active controller", async () => {
    const { first, lifecycle, second, time } = await createFixture()
    first.response = {
      status: statusOf({
        ...fault('NOT_CONTROLLER', 'standby'),
        leader: { id: 2, address: 'c2', leaderEpoch: 2 }
      })
    }
    await time.advance(10)
    expect([first.heartbeats.length, second.heartbeats.length, lifecycle.state]).to.deep.equal([1, 1, 'active'])
    lifecycle.close()
  })

  it('re-registers when its broker epoch is stale', async () => {
    const { first, lifecycle, time } = await createFixture()
    await time.advance(50)
    first.send({ status: statusOf(fault('STALE_BROKER_EPOCH', 'registered again')) })
    await time.advance(50)
    expect([first.registrations, first.heartbeats.at(-1)!.brokerEpoch]).to.deep.equal([2, 12])
    lifecycle.close()
  })

  it('reports an unreachable broker immediately, and repeats an unanswered report to the next controller', async () => {
    const { first, lifecycle, second, time } = await createFixture()
    await time.advance(50)
    first.response = undefined
    lifecycle.reportUnreachable(3)
    await time.settle()
    expect(first.heartbeats.map(({ unreachable }) => unreachable)).to.deep.equal([[], [3]])
    await time.advance(6 * HEARTBEAT_MS)
    expect(second.heartbeats.slice(0, 2).map(({ unreachable }) => unreachable)).to.deep.equal([[3], []])
    lifecycle.close()
  })

  it('drains until the controller allows shutdown or the timeout expires', async () => {
    for (const letsGo of [true, false]) {
      const { first, lifecycle, time } = await createFixture()
      await time.advance(50)
      const drained = lifecycle.drain(1_000)
      await time.advance(500)
      expect([lifecycle.state, first.heartbeats.at(-1)!.wantShutdown]).to.deep.equal(['draining', true])
      if (letsGo) first.response = { shouldShutdown: true }
      expect(await time.result(drained)).to.equal(letsGo)
      lifecycle.close()
    }
  })

  it('gives up only when the rejection is permanent', async () => {
    const { first, lifecycle, rejections, states, time } = await createFixture()
    first.rejection = fault('REQUEST_TIMED_OUT', 'busy')
    await time.advance(100)
    expect([rejections, states]).to.deep.equal([[], []])
    first.rejection = fault('INCONSISTENT_CLUSTER_ID', 'another cluster')
    await time.advance(40)
    expect(rejections[0]).to.equal('another cluster')
    lifecycle.close()
  })
})
