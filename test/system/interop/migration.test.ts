// Follows the manual's migration guide, with the commands and the MirrorMaker 2 configuration from the page, to move a
// topic with a month of history and a consumer group from a real Kafka to Weir.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { startCluster } from '../../../src/testing/cluster.ts'
import { blocksUnder, commandsUnder, runExample, runWeir } from '../docs/procedure.ts'
import { scratch } from '../../support/scratch.ts'
import { Application } from './application.ts'
import { expectSame, plain } from './client-checks.ts'
import { CLIENTS, isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { findJars } from './jars.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'
import { LogPosition } from './program.ts'
import { findRealKafka, startRealKafka } from './real-kafka.ts'
import { within } from './within.ts'

const PAGE = 'docs/mirrormaker.md'
const MIRROR_MS = 180_000
const MONTH_MS = 30 * 86_400_000
const topic = 'orders'
const group = 'billing'

describe('interop: migrating from Kafka as the manual describes', function () {
  if (!isSelected('migration')) return
  this.timeout(4 * MIRROR_MS)
  const closers: (() => Promise<unknown>)[] = []
  after(async () => {
    for (const close of closers.toReversed()) await close()
  })
  const newDir = scratch('migration')

  it('keeps the history, and the group continues after the last record that it processed', async function () {
    const kafkaJars = await findRealKafka()
    if ('missing' in kafkaJars) return skip(this, kafkaJars.missing)
    const mirrorJars = await findJars('test/system/interop/clients/java-mirror/pom.xml')
    if ('missing' in mirrorJars) return skip(this, mirrorJars.missing)
    const toolJars = await findKafka()
    if ('missing' in toolJars) return skip(this, toolJars.missing)
    const java = await CLIENTS.find(({ name }) => name === 'java')!.find()
    if ('missing' in java) return skip(this, java.missing)

    const kafka = await startRealKafka(kafkaJars.classpath, newDir(), { 'log.retention.hours': '2160' })
    closers.push(() => kafka.close())
    const weir = await startCluster({ controllers: 1, brokerConfig: { 'log.retention.check.interval.ms': '100' } })
    closers.push(() => weir.close())
    const withAddresses = (text: string) =>
      text.replaceAll('kafka-1:9092', kafka.bootstrap).replaceAll('weir-1:9092', weir.kafkaBootstrap.join())
    const source = java.start(kafka.bootstrap)
    closers.push(() => source.close())
    const records = plain(30).map((record, index) => ({ ...record, time: Date.now() - (index < 10 ? MONTH_MS : 0) }))
    await source.create(topic, 1, 1, {})
    await source.produce({ topic, records: records.slice(0, 10), idempotent: true })
    await source.join({ group, topics: [topic] })
    await source.poll(10, 60_000)
    await source.commit(group, topic, 0, 5, '')

    for (const command of commandsUnder(PAGE, 'Setting the cluster defaults')) await runExample(command, weir.bootstrap)
    const [startMirror, checkTopic] = commandsUnder(PAGE, 'Starting MirrorMaker')
    const [script, file] = startMirror!.split(' ')
    expect(script).to.equal('connect-mirror-maker.sh')
    const properties = join(newDir(), file!)
    writeFileSync(properties, withAddresses(blocksUnder(PAGE, 'Starting MirrorMaker', 'properties')[0]!))
    const mirror = Application.java(mirrorJars.classpath, 'org.apache.kafka.connect.mirror.MirrorMaker', [properties])
    closers.push(() => mirror.stop())
    const eventually = (command: string, expected: RegExp) =>
      within(MIRROR_MS, async () => {
        const { err, out } = await runWeir(command.split(' ').slice(1), weir.bootstrap)
        if (expected.test(out)) return undefined
        await new Promise((resolve) => setTimeout(resolve, 1_000))
        return `${command} printed ${out}${err}; MirrorMaker is ${mirror.state}`
      })
    await eventually(checkTopic!, /^retention\.ms +7776000000 /m)
    // Retention has had many chances to delete the old records by the time their offsets are translated.
    const [kafkaEnds, weirEnds, checkGroup] = commandsUnder(PAGE, 'Cutting over')
    await eventually(checkGroup!, /^orders +0 /m)

    await source.produce({ topic, records: records.slice(10, 20), idempotent: true })
    await source.poll(10, 60_000)
    await source.commit(group, topic, 0, 20, '')
    await source.leave()
    await eventually(checkGroup!, /^orders +0 +20 +20 +0\b/m)
    const tools = new KafkaTools(toolJars.classpath)
    closers.push(() => tools.close())
    for (const command of [kafkaEnds!, weirEnds!]) {
      const [tool, ...args] = withAddresses(command).split(' ')
      expect(tool).to.equal('kafka-get-offsets.sh')
      expect(JSON.stringify(await tools.run('GetOffsetShell', args))).to.contain('orders:0:20')
    }
    await mirror.stop()

    const target = java.start(weir.kafkaBootstrap.join())
    closers.push(() => target.close())
    await target.join({ group, topics: [topic] })
    await target.produce({ topic, records: records.slice(20), idempotent: true })
    const resumed = await target.poll(10, 60_000)
    expect(resumed.records.map(({ value }) => value)).to.deep.equal(records.slice(20).map(({ value }) => value))
    await target.leave()
    expectSame(await target.read({ topic, from: LogPosition.START, count: 30, waitMs: 60_000 }), records, [])
  })
})
