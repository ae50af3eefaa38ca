// Tests consumer groups with broken connections, lost responses and a paused broker. Live members must stay in their
// group, and the group must converge. The broker runs as a process with the `weir up` settings. Kafka clients connect
// to it through a proxy.

import { setTimeout as sleep } from 'node:timers/promises'

import { expect } from 'chai'
import { Kafka, logLevel, type Consumer } from 'kafkajs'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { readResponse } from '../../../src/lib/kafka/api.ts'
import { consumerGroupHeartbeat } from '../../../src/lib/kafka/messages/group-messages.ts'
import { kafkaFilter } from '../../support/kafka-filter.ts'
import { TcpProxy } from '../../support/tcp-proxy.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import type { JoinCommand, ClientProgram } from './program.ts'
import { within } from './within.ts'

const TOPIC = 't'
const PARTITIONS = 6
/** Shorter than the consumer protocol's session timeout, so that no test passes because a member was evicted. */
const SETTLE_MS = 40_000

describe('interop: group members on an unreliable network', function () {
  if (!isSelected('sessions')) return
  this.timeout(600_000)
  let proxy: TcpProxy
  let cluster: LocalCluster
  let weir: Weir

  async function startBroker(brokerConfig: Readonly<Record<string, string>> = {}): Promise<void> {
    proxy = await TcpProxy.start()
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      logLevel: 'error',
      brokerConfig: { 'kafka.advertised': proxy.address, ...brokerConfig }
    })
    proxy.target = cluster.kafkaBootstrap[0]!
    weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 1 })
  }

  afterEach(async () => {
    await weir.close()
    await proxy.close()
    await cluster.close()
  })

  async function memberIds(group: string): Promise<readonly string[]> {
    return (await weir.admin.describeGroup(group)).members.map(({ memberId }) => memberId)
  }

  describe('kafkajs', () => {
    let consumer: Consumer
    afterEach(() => consumer.disconnect())

    /** Produces `count` records and consumes up to the last one. Returns the offsets that were passed to `handle`. */
    async function consume(count: number, handle: (offset: number) => Promise<void>): Promise<readonly number[]> {
      const producer = weir.producer()
      await Promise.all(Array.from({ length: count }, () => producer.send({ topic: TOPIC, partition: 0, value: 'v' })))
      consumer = new Kafka({ brokers: [proxy.address], logLevel: logLevel.NOTHING }).consumer({ groupId: 'g' })
      await consumer.subscribe({ topics: [TOPIC], fromBeginning: true })
      const offsets: number[] = []
      await consumer.run({
        eachMessage: ({ message }) => {
          offsets.push(Number(message.offset))
          return handle(Number(message.offset))
        }
      })
      await within(SETTLE_MS, () => Promise.resolve(offsets.includes(count - 1) ? undefined : `got ${offsets.join()}`))
      return offsets
    }

    it('makes progress with an 8 s handler behind a proxy that closes idle connections after 6 s', async () => {
      await startBroker()
      proxy.closeIdleAfter(6_000)
      expect(await consume(3, (offset) => sleep(offset < 2 ? 8_000 : 0))).to.deep.equal([0, 1, 2])
    })

    it('processes no record twice after an outage of 1 s', async () => {
      await startBroker()
      const offsets = await consume(300, (offset) => {
        if (offset === 20 && !proxy.isDown) {
          proxy.isDown = true
          proxy.resetConnections()
          setTimeout(() => {
            proxy.isDown = false
          }, 1_000)
        }
        return sleep(30)
      })
      expect(offsets).to.have.length(300)
    })
  })

  describe('librdkafka', () => {
    let start: (bootstrap: string) => ClientProgram
    const programs: ClientProgram[] = []

    before(async function () {
      const found = await CLIENTS.find(({ name }) => name === 'confluent-kafka')!.find()
      if ('missing' in found) return skip(this, found.missing)
      start = found.start
    })
    afterEach(() => {
      for (const program of programs.splice(0)) program.kill()
    })

    async function join(settings: Partial<JoinCommand>): Promise<ClientProgram> {
      const program = start(proxy.address)
      programs.push(program)
      await program.join({ group: 'g', topics: [TOPIC], sessionMs: 30_000, ...settings })
      return program
    }

    /** Resolves when `members` have equal shares of `partitions` partitions. */
    function settled(members: readonly ClientProgram[], partitions = PARTITIONS): Promise<void> {
      return within(SETTLE_MS, async () => {
        const shares = (await Promise.all(members.map((member) => member.poll(1, 200)))).map((one) => one.assigned)
        const isEven = shares.every(({ length }) => length === partitions / members.length)
        return isEven && new Set(shares.flat()).size === partitions ? undefined : `assigned ${JSON.stringify(shares)}`
      })
    }

    for (const protocol of ['classic', 'consumer'] as const) {
      it(`stays a member through connection resets at 80 ms round trip (${protocol} protocol)`, async () => {
        await startBroker()
        proxy.latencyMs = 40
        const member = await join({ protocol })
        await settled([member])
        const before = await memberIds('g')
        for (let reset = 0; reset < 3; reset++) {
          proxy.resetConnections()
          expect((await member.poll(1, 3_000)).revoked, 'revoked partitions').to.equal(0)
        }
        expect(await memberIds('g')).to.deep.equal(before)
      })
    }

    it('converges in six groups that rebalance while the broker pauses three times for 1.2 s', async () => {
      await startBroker()
      const names = ['a', 'b', 'c', 'd', 'e', 'f']
      const groups = await Promise.all(names.map(async (group) => [await join({ group, protocol: 'consumer' })]))
      await Promise.all(groups.map((members) => settled(members)))
      const broker = cluster.brokers[0]!
      for (let pause = 0; pause < 3; pause++) {
        // Just before each pause of the broker, add a second member to two of the groups.
        await Promise.all(
          [2 * pause, 2 * pause + 1].map(async (index) => {
            groups[index]!.push(await join({ group: names[index]!, protocol: 'consumer' }))
            await within(SETTLE_MS, async () =>
              (await memberIds(names[index]!)).length === 2 ? undefined : 'the second member has not joined'
            )
          })
        )
        broker.kill('SIGSTOP')
        await Promise.all(groups.flat().map((member) => member.poll(1, 1_200))).finally(() => {
          broker.kill('SIGCONT')
        })
      }
      await Promise.all(groups.map((members) => settled(members)))
    })

    for (const kind of ['dynamic', 'static']) {
      it(`converges when each new assignment of a ${kind} member is lost once`, async () => {
        await startBroker({ 'group.consumer.heartbeat.interval.ms': '500' })
        const seen = new Set<string>()
        proxy.newFilter = () =>
          kafkaFilter({
            onResponse: ({ apiKey, version }, frame) => {
              if (apiKey !== consumerGroupHeartbeat.key) return true
              const { assignment, memberEpoch, memberId } = readResponse(
                consumerGroupHeartbeat,
                version,
                frame
              ).response
              const key = JSON.stringify([memberId, memberEpoch, assignment])
              // Never drop the first response to a member, because the client derives its request timeout from that
              // response.
              const isFirst = !seen.has(memberId ?? '')
              const isLost = !isFirst && assignment !== null && !seen.has(key)
              seen.add(key).add(memberId ?? '')
              return !isLost
            }
          })
        const members: ClientProgram[] = []
        for (const instance of ['a', 'b', 'c']) {
          members.push(await join({ protocol: 'consumer', ...(kind === 'static' ? { instance } : {}) }))
          await settled(members)
        }
        await members.pop()!.leave()
        if (kind === 'static') members.push(await join({ protocol: 'consumer', instance: 'c' }))
        await settled(members)
      })
    }

    it('assigns a newly subscribed topic to a static classic member after its restart', async () => {
      await startBroker()
      await weir.admin.createTopic({ name: 'added', partitions: 2, replicationFactor: 1 })
      const first = await join({ instance: 'a' })
      await settled([first])
      first.kill()
      await settled([await join({ instance: 'a', topics: [TOPIC, 'added'] })], PARTITIONS + 2)
    })
  })
})
