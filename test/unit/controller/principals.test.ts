// Tests that every admin request reaches the active controller with its client's principal, regardless of which broker
// listener received it.

import { expect } from 'chai'

import { OPEN_ACCESS } from '../../../src/lib/access/authorizer.ts'
import { Quotas } from '../../../src/lib/access/quotas.ts'
import { adminCalls, type AdminCalls } from '../../../broker/cluster/admin-calls.ts'
import { ControllerLink } from '../../../broker/cluster/controller-link.ts'
import { adminService } from '../../../broker/listener/grpc/admin-service.ts'
import { kafkaListener } from '../../../broker/listener/kafka/handlers.ts'
import type { ActiveController } from '../../../controller/active-controller.ts'
import { CancellableDelays } from '../../../controller/service/cancellable-delays.ts'
import { Forwarder } from '../../../controller/service/forwarder.ts'
import { fault, weirError } from '../../../src/lib/base/error-code.ts'
import { ANONYMOUS, type Principal } from '../../../src/lib/base/principal.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../../src/lib/config/keys.ts'
import { LiveConfig } from '../../../src/lib/config/live-config.ts'
import { writeRequest, type Api } from '../../../src/lib/kafka/api.ts'
import { describeQuorum, metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs
} from '../../../src/lib/kafka/messages/config-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders,
  listPartitionReassignments
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import type { Sent, Shape } from '../../../src/lib/kafka/schema.ts'
import { EMPTY_IMAGE } from '../../../src/lib/metadata/image.ts'
import type { Caller, ConnectionHandlers, ForwardedCaller, Method, Ports } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { FakeLogger, noMetrics } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'

const ALICE: Principal = { type: 'User', name: 'alice' }
const EPOCH = 7
const TIMEOUT_MS = 5_000

type AnyMethod = Method<unknown, unknown>
interface Arrival {
  readonly path: string
  readonly principal: Principal
}

describe('the principal of an admin request', () => {
  let time: FakeTime
  let network: FakeNetwork
  let arrived: Arrival[]
  let brokerEpoch: number
  let lastOrigin: object | undefined

  beforeEach(async () => {
    time = new FakeTime()
    network = new FakeNetwork(time)
    arrived = []
    brokerEpoch = EPOCH
    await startController('active', true)
  })

  /** Records the caller of every request, and rejects the request. */
  const startController = (name: string, isActive: boolean) => {
    const controller = {
      isActive,
      image: { ...EMPTY_IMAGE, brokers: new Map([[1, { epoch: EPOCH }]]) },
      latestImage: EMPTY_IMAGE,
      leadership: { leaderId: 1 },
      notController: () => ({
        ...fault('NOT_CONTROLLER', 'standby'),
        leader: { id: 1, address: 'active:1', leaderEpoch: 1 }
      })
    } as unknown as ActiveController
    const forwarder = new Forwarder({
      isMember: () => true,
      controller,
      network: network.node(name),
      clock: time,
      delays: new CancellableDelays(time),
      access: OPEN_ACCESS,
      timers: time
    })
    return network.node(name).listen(
      `${name}:1`,
      Object.values(methods.admin).map((method) =>
        forwarder.active({ ...(method as AnyMethod), split: () => [] }, (_request, { principal }, origin) => {
          lastOrigin = origin
          arrived.push({ path: method.path, principal })
          return Promise.reject(weirError('INVALID_REQUEST', 'rejected by the test'))
        })
      )
    )
  }

  const callsOfBroker = (controller = 'active'): AdminCalls =>
    adminCalls(
      new ControllerLink({
        clock: time,
        timers: time,
        logger: new FakeLogger(),
        network: network.node('broker'),
        controllers: () => [{ id: 1, address: `${controller}:1` }]
      }),
      { brokerId: 1, brokerEpoch: () => brokerEpoch }
    )

  it('reaches the history with the cause that the method declares', async () => {
    const request = { id: 1, requestId: '' }
    const forwarded = { principal: ALICE, brokerId: 1, brokerEpoch }
    const peer = network.node('broker').dial('active:1')
    await time.result(Promise.allSettled([peer.call(methods.admin.drainBroker, request, TIMEOUT_MS, forwarded)]))
    expect(lastOrigin).to.deep.equal({ cause: 'drain', principal: 'User:alice', protocol: 'grpc' })
  })

  it('is forwarded by the gRPC listener for every method', async () => {
    const caller: Caller = {
      principal: ALICE,
      peer: 'app',
      dialled: 'broker:1',
      timeoutMs: TIMEOUT_MS,
      signal: new AbortController().signal
    }
    for (const handler of adminService(callsOfBroker(), seededRandom(1))) {
      const { method, run } = handler as unknown as {
        readonly method: AnyMethod
        readonly run: (request: unknown, caller: Caller) => Promise<unknown>
      }
      const response = run(method.decodeRequest(new Uint8Array(0)), caller).catch((error: unknown) => error)
      expect(await time.result(response)).to.include({ name: 'INVALID_REQUEST' })
    }
    expect(arrived).to.deep.equal(Object.values(methods.admin).map(({ path }) => ({ path, principal: ALICE })))
  })

  it('is forwarded by the Kafka listener for every API that the controller handles', async () => {
    const send = await connectToKafkaListener()
    const named = { name: 'a', topicId: '0'.repeat(32) }
    const resources = [{ resourceType: 2, resourceName: 'a', configs: [] }]
    const options = { timeoutMs: TIMEOUT_MS, validateOnly: false }
    send(createTopics, {
      ...options,
      topics: [{ name: 'a', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
    })
    send(deleteTopics, { ...options, topics: [named] })
    send(createPartitions, { ...options, topics: [{ name: 'a', count: 2, assignments: null }] })
    send(electLeaders, { ...options, electionType: 0, topicPartitions: [{ topic: 'a', partitions: [0] }] })
    send(alterPartitionReassignments, { ...options, topics: [] })
    send(listPartitionReassignments, { ...options, topics: null })
    send(describeConfigs, { resources })
    send(alterConfigs, { ...options, resources })
    send(incrementalAlterConfigs, { ...options, resources })
    send(describeQuorum, { topics: [] })
    send(metadata, { topics: [{ name: 'a' }] })
    await time.advance(1_000)
    const { admin } = methods
    expect(arrived).to.deep.equal(
      [
        admin.createTopics,
        admin.deleteTopics,
        admin.addPartitions,
        admin.electLeaders,
        admin.movePartitions,
        admin.listMoves,
        admin.describeConfigs,
        admin.alterConfigs,
        admin.alterConfigs,
        admin.describeQuorum,
        admin.describeCluster,
        admin.createTopics
      ].map(({ path }) => ({ path, principal: ALICE }))
    )
  })

  /** Sends requests on a connection that is authenticated as Alice. */
  const connectToKafkaListener = async () => {
    let connection: ConnectionHandlers | undefined
    const tcp: Ports['tcp'] = {
      connect: () => expect.fail('a listener opens no connections'),
      listen: (address, accept) => {
        connection = accept({
          principal: ALICE,
          peer: '10.0.0.1',
          dialled: '127.0.0.1',
          write: () => true,
          pause: () => {},
          resume: () => {},
          end: () => {},
          destroy: () => {}
        })
        return Promise.resolve({ address, close: () => Promise.resolve() })
      }
    }
    const ports = {
      tcp,
      clock: time,
      timers: time,
      random: seededRandom(1),
      logger: new FakeLogger(),
      metrics: noMetrics
    } as unknown as Ports
    const config = Object.fromEntries(Object.entries(BROKER_KEYS).map(([name, key]) => [name, key.default]))
    const listener = kafkaListener({
      onConnections: () => {},
      memory: new MemoryBudget(ports, 2 ** 31, () => {}),
      connectionsMax: () => 1_000,
      access: OPEN_ACCESS,
      quotas: new Quotas(time, () => new Map()),
      config: config as unknown as BrokerConfig,
      live: new LiveConfig(BROKER_KEYS, config as unknown as BrokerConfig, ports.logger),
      ports,
      calls: callsOfBroker(),
      image: () => ({ ...EMPTY_IMAGE, offset: 0 }),
      compilePattern: undefined as never,
      replicas: undefined as never,
      producerIds: undefined as never,
      groups: undefined as never,
      featureHandlers: [],
      brokerCalls: undefined as never,
      internalTopics: undefined as never,
      transactions: undefined as never,
      authenticator: undefined,
      clientHandlers: () => [],
      addOrVerifyPartition: () => Promise.resolve(undefined)
    })
    await listener.listen('broker:9092')
    listener.serve()
    return <Req extends Shape>(api: Api<Req>, request: Sent<Req>) => {
      const header = { version: api.last, correlationId: 1, clientId: null }
      connection!.data(Buffer.concat(writeRequest(api, header, request)))
    }
  }

  const principalAtController = async (ask: Promise<unknown>): Promise<Principal> => {
    await time.result(ask.catch((error: unknown) => error))
    return arrived.at(-1)!.principal
  }

  it('is forwarded by a standby', async () => {
    await startController('standby', false)
    const response = callsOfBroker('standby').listTopics({}, { principal: ALICE, timeoutMs: TIMEOUT_MS })
    expect(await principalAtController(response)).to.equal(ALICE)
  })

  it('is trusted only from registered brokers, and is anonymous otherwise', async () => {
    for (const epoch of [-1, EPOCH - 1, EPOCH + 1]) {
      brokerEpoch = epoch
      const response = callsOfBroker().listTopics({}, { principal: ALICE, timeoutMs: TIMEOUT_MS })
      expect(await principalAtController(response)).to.equal(ANONYMOUS)
    }
    const forwarded: ForwardedCaller = { principal: ALICE, brokerId: 2, brokerEpoch: EPOCH }
    const peer = network.node('app').dial('active:1')
    expect(await principalAtController(peer.call(methods.admin.listTopics, {}, TIMEOUT_MS, forwarded))).to.equal(
      ANONYMOUS
    )
  })
})
