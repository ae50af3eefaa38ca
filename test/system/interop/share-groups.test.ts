// Tests share groups with Kafka's Java client, kafka-console-share-consumer and kafka-share-groups.

import { expect } from 'chai'

import { useCluster } from '../../support/cluster-fixture.ts'
import { isSelected } from './clients.ts'
import { skip, tailOf } from './external-program.ts'
import { findShareConsumer, JavaShareConsumer, type SharedRecord } from './java-share-consumer.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'
import { within } from './within.ts'

const EXPLICIT = 'share.acknowledgement.mode=explicit'
const WAIT_MS = 120_000

const summaryOf = (records: readonly SharedRecord[]) => records.map(({ count, value }) => `${value}#${count}`).join(' ')

describe('interop: share groups', function () {
  if (!isSelected('share-groups')) return
  this.timeout(600_000)
  const fixture = useCluster({ controllers: 1 })
  let classpath = ''
  let tools: KafkaTools | undefined

  before(async function () {
    const consumer = await findShareConsumer()
    const kafka = await findKafka()
    if ('missing' in consumer) return skip(this, consumer.missing)
    if ('missing' in kafka) return skip(this, kafka.missing)
    classpath = consumer.classpath
    tools = new KafkaTools(kafka.classpath)
  })
  after(() => tools?.close())

  const consumerOf = (name: string, ...properties: readonly string[]) =>
    new JavaShareConsumer(classpath, fixture.cluster.kafkaBootstrap, name, ...properties)

  /** Creates a topic with one batch of records, and configures the group of the same name. */
  async function createQueue(name: string, values: readonly string[], settings = {}): Promise<void> {
    const { admin } = fixture.weir
    await admin.alterConfigs({ scope: 'group', name }, { set: { 'share.auto.offset.reset': 'earliest', ...settings } })
    await admin.createTopic({ name, partitions: 1, replicationFactor: 3 })
    await using producer = fixture.weir.producer({ lingerMs: 60_000 })
    await Promise.all([...values.map((value) => producer.send({ topic: name, value })), producer.flush()])
  }

  describe("Java's share consumer", () => {
    it('accepts, releases, rejects and renews records', async () => {
      await fixture.weir.admin.createTopic({ name: 'dead', partitions: 1 })
      await createQueue('explicit', ['a', 'b', 'c', 'd'], { 'errors.deadletterqueue.topic.name': 'dead' })
      using consumer = consumerOf('explicit', EXPLICIT)
      expect(summaryOf(await consumer.receive())).to.equal('a#1 b#1 c#1 d#1')
      expect(await consumer.commit('ACCEPT', 'ACCEPT', 'REJECT', 'RENEW')).to.deep.equal([])
      expect(summaryOf(await consumer.receive())).to.equal('d#1')
      expect(await consumer.commit('RELEASE')).to.deep.equal([])
      expect(summaryOf(await consumer.receive())).to.equal('d#2')
      expect(await consumer.commit('ACCEPT')).to.deep.equal([])
      expect(await consumer.poll()).to.deep.equal([])
      for await (const { value } of fixture.weir.consumer({ topics: ['dead'], from: 'start' })) {
        expect(Buffer.from(value!).toString()).to.equal('c')
        break
      }
    })

    it('shares one batch with a strict limit, and receives the records of a killed consumer', async () => {
      await createQueue('strict', ['a', 'b', 'c', 'd'], { 'share.record.lock.duration.ms': '60000' })
      const limit = [EXPLICIT, 'share.acquire.mode=record_limit', 'max.poll.records=2']
      using first = consumerOf('strict', ...limit)
      using second = consumerOf('strict', ...limit)
      // Every poll requests a fetch. A second poll that crosses the response would make this consumer lock c and d too.
      expect(summaryOf(await first.poll(100_000))).to.equal('a#1 b#1')
      expect(summaryOf(await second.receive())).to.equal('c#1 d#1')
      expect(await second.commit('ACCEPT', 'ACCEPT')).to.deep.equal([])
      first.kill()
      expect(summaryOf(await second.receive())).to.equal('a#2 b#2')
    })

    it('receives delayed records when they are due, and those of one key in order', async () => {
      await createQueue('ordered', [], { 'share.delay.enable': 'true', 'share.ordering': 'key' })
      using consumer = consumerOf('ordered', EXPLICIT)
      await consumer.send(
        { key: 'a', value: 'tomorrow', deliverAt: Date.now() + 86_400_000 },
        { key: 'a', value: 'blocked' },
        { key: 'b', value: 'first' },
        { key: 'b', value: 'second' }
      )
      for (const [expected, type] of [
        ['first#1', 'RELEASE'],
        ['first#2', 'ACCEPT'],
        ['second#1', 'ACCEPT']
      ] as const) {
        expect(summaryOf(await consumer.receive())).to.equal(expected)
        expect(await consumer.commit(type)).to.deep.equal([])
      }
      const deliverAt = Date.now() + 2_000
      await consumer.send({ key: 'c', value: 'soon', deliverAt }, { key: 'c', value: 'next' })
      for (const expected of ['soon#1', 'next#1']) {
        expect(summaryOf(await consumer.receive())).to.equal(expected)
        expect(Date.now()).to.be.at.least(deliverAt)
        expect(await consumer.commit('ACCEPT')).to.deep.equal([])
      }
      expect(await fixture.weir.admin.describeQueue('ordered')).to.include({ scheduled: 1, blocked: 1, ready: 0 })
    })

    it('receives every record, and no accepted one again, while each broker is killed in turn', async () => {
      await createQueue('kills', [])
      using consumer = consumerOf('kills')
      await using producer = fixture.weir.producer()
      const accepted = new Set<string>()
      const unseen = new Set<string>()
      for (const broker of fixture.cluster.brokers) {
        const send = (value: string) => {
          unseen.add(value)
          return producer.send({ topic: 'kills', value })
        }
        await send(`before-${broker.id}`)
        let records = await consumer.receive()
        await broker.kill()
        await send(`after-${broker.id}`)
        await within(WAIT_MS, async () => {
          const errors = await consumer.commit()
          for (const { value } of records) {
            expect(accepted.has(value), `${value} was accepted before`).to.equal(false)
            unseen.delete(value)
            if (errors.length === 0) accepted.add(value)
          }
          if (unseen.size === 0) return undefined
          records = await consumer.poll()
          return `${[...unseen].join()} did not arrive`
        })
        await broker.start()
        await within(WAIT_MS, async () => {
          const lagging = await fixture.weir.admin.listPartitions(undefined, true)
          return lagging.length === 0 ? undefined : `${lagging.length} partitions are not in sync`
        })
      }
    })
  })

  describe("Kafka's tools", () => {
    const attempt = (tool: string, args: string) =>
      tools!.run(`consumer.${tool}`, ['--bootstrap-server', fixture.cluster.kafkaBootstrap[0]!, ...args.split(' ')])

    async function runTool(tool: string, args: string): Promise<string> {
      const result = await attempt(tool, args)
      expect(result.code, tailOf(result)).to.equal(0)
      return result.out
    }
    const groups = (args: string) => runTool('group.ShareGroupCommand', args)
    const consume = async (name: string, args: string) =>
      (await runTool('ConsoleShareConsumer', `--topic ${name} --group ${name} ${args}`)).trim().split('\n')

    it('kafka-console-share-consumer accepts, releases and rejects records', async () => {
      await createQueue('console', ['a', 'b', 'c'])
      expect(await consume('console', '--max-messages 3 --release')).to.deep.equal(['a', 'b', 'c'])
      expect(await consume('console', '--max-messages 1 --reject')).to.deep.equal(['a'])
      const printed = await consume('console', '--max-messages 2 --formatter-property print.delivery=true')
      expect(printed).to.deep.equal(['Delivery:3\tb', 'Delivery:3\tc'])
      expect(await groups('--describe --group console')).to.match(/console +console +0 +(\S+ +)?3 +0\b/)
    })

    it('kafka-share-groups lists, describes, resets and deletes a group', async () => {
      await createQueue('admin', ['a', 'b', 'c'])
      using consumer = consumerOf('admin', EXPLICIT, 'client.id=java-member')
      await consumer.receive()
      await consumer.commit('ACCEPT', 'RELEASE', 'ACCEPT')
      expect(await groups('--list --state')).to.match(/^admin +Stable/m)
      expect(await groups('--describe --group admin --members')).to.match(/java-member +1 +admin:0/)
      expect(await groups('--describe --group admin --offsets')).to.match(/admin +admin +0 +(\S+ +)?1 +1\b/)
      const reset = '--reset-offsets --group admin --topic admin --execute'
      expect(tailOf(await attempt('group.ShareGroupCommand', `${reset} --to-earliest`))).to.include('not empty')
      await consumer.close()
      expect(await groups('--describe --group admin --state')).to.match(/Empty +0/)
      await groups(`${reset} --to-earliest`)
      expect(await consume('admin', '--max-messages 3')).to.deep.equal(['a', 'b', 'c'])
      await groups(`${reset} --to-offset 2`)
      expect(await consume('admin', '--max-messages 1')).to.deep.equal(['c'])
      await groups('--delete-offsets --group admin --topic admin')
      expect(await groups('--describe --group admin')).not.to.match(/admin +admin/)
      expect(await groups('--delete --group admin')).to.include('successful')
      expect(await groups('--list')).not.to.match(/^admin$/m)
    })
  })
})
