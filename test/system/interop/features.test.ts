// Finalizes an upgrade with Kafka's unmodified kafka-features tool.

import { expect } from 'chai'

import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { isSelected } from './clients.ts'
import { skip, tailOf } from './external-program.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'

describe('interop: kafka-features', () => {
  if (!isSelected('features')) return
  let tools: KafkaTools | undefined
  let cluster: Cluster

  before(async function () {
    this.timeout(400_000)
    const found = await findKafka()
    if ('missing' in found) return skip(this, found.missing)
    tools = new KafkaTools(found.classpath)
    cluster = await startCluster({ controllers: 1, brokers: 2, controllerConfig: { 'initial.feature.level': '1' } })
  })
  after(async () => {
    await tools?.close()
    await cluster?.close()
  })

  async function features(expectedCode: number, ...args: readonly string[]): Promise<string> {
    const result = await tools!.run('FeatureCommand', ['--bootstrap-server', cluster.kafkaBootstrap.join(), ...args])
    expect(result.code, tailOf(result)).to.equal(expectedCode)
    return result.out
  }
  const finalizedLevel = async () =>
    Number(/weir\.version\s.*FinalizedVersionLevel: (\d+)/.exec(await features(0, 'describe'))?.[1])

  it('describes and upgrades weir.version, but does not downgrade it', async () => {
    const newest = `weir.version=${NEWEST_FEATURE_LEVEL}`
    expect(await features(0, 'upgrade', '--feature', newest, '--dry-run')).to.include('can be upgraded')
    expect(await finalizedLevel()).to.equal(1)
    expect(await features(0, 'upgrade', '--feature', newest)).to.include('was upgraded')
    expect(await finalizedLevel()).to.equal(NEWEST_FEATURE_LEVEL)
    expect(await features(1, 'downgrade', '--feature', 'weir.version=1')).to.include('a finalized level is permanent')
  })

  it('names a Kafka release in metadata.version', async () => {
    expect(await features(0, 'describe')).to.match(/metadata\.version\s.*FinalizedVersionLevel: 4\.4-IV/)
  })

  it('shows eligible leader replicas after that upgrade', async () => {
    expect(await features(0, 'describe')).to.match(/eligible\.leader\.replicas\.version\s.*FinalizedVersionLevel: 1/)
    const { admin } = await cluster.connect()
    await admin.createTopic({ name: 't', assignment: [[1, 2]], configs: { 'min.insync.replicas': '2' } })
    await cluster.broker(2).stop()
    const args = ['--bootstrap-server', cluster.broker(1).kafkaAddress, '--describe', '--topic', 't']
    expect((await tools!.run('TopicCommand', args)).out).to.match(/Isr: 1\s+Elr: 2\s+LastKnownElr: *$/m)
  })
})
