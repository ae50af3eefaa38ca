// Tests feature levels: the initial level, finalization, and what is rejected until then.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import { initialFeatureLevel, reportedRelease } from '../../../controller/node-releases.ts'
import { handle, type CommandOf } from '../../../controller/state/commands.ts'
import { ErrorCode, errorName } from '../../../src/lib/base/error-code.ts'
import { RELEASE_VERSION, UNREPORTED_RELEASE } from '../../../src/lib/base/release.ts'
import { upgradeStatus } from '../../../src/client/admin/upgrade-status.ts'
import type { Weir } from '../../../src/client/types.ts'
import { apiVersions, updateFeatures } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { decodeRecord, encodeRecord } from '../../../src/lib/metadata/codec.ts'
import { NEWEST_FEATURE_LEVEL, OWN_RELEASE } from '../../../src/lib/metadata/feature-level.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { EACH_KIND, replayed } from '../src/lib/metadata/samples.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { repoPath } from '../../support/paths.ts'

const NEWEST = NEWEST_FEATURE_LEVEL
/** Metadata at level 1, with brokers 1 and 2 whose epochs equal their ids. */
const image = { ...replayed(EACH_KIND), featureLevel: 1 }

function finalize(more: Partial<CommandOf<'finalizeUpgrade'>> = {}, featureLevel = 1) {
  const result = handle(
    { ...image, featureLevel },
    {
      kind: 'finalizeUpgrade',
      level: 2,
      validateOnly: false,
      controllers: [{ id: 1, release: OWN_RELEASE }],
      brokers: [1, 2].map((id) => ({ id, epoch: id, release: OWN_RELEASE })),
      ...more
    }
  )
  return result.ok ? result.value.records : `${errorName(result.fault.code)}: ${result.fault.message}`
}

describe('feature levels', () => {
  it('report the version in package.json', () => {
    expect(JSON.parse(readFileSync(repoPath('package.json'), 'utf8'))).to.include({ version: RELEASE_VERSION })
  })

  it('start at the newest level that every voter is known to support', () => {
    const newer = { version: '9.0.0', featureLevel: NEWEST + 1 }
    expect(initialFeatureLevel(0, [OWN_RELEASE, newer])).to.equal(NEWEST)
    expect(initialFeatureLevel(0, [OWN_RELEASE, reportedRelease({})])).to.equal(1)
    expect(initialFeatureLevel(0, [OWN_RELEASE, undefined])).to.equal(1)
    expect(initialFeatureLevel(1, [OWN_RELEASE])).to.equal(1)
  })

  it('write no feature level record for a new cluster at level 1', () => {
    const result = handle({ ...image, clusterId: '' }, { kind: 'formCluster', clusterId: 'c', featureLevel: 1 })
    expect(result.ok && result.value.records).to.deep.equal([{ kind: 'clusterId', clusterId: 'c' }])
  })

  it('rise once, and not in a dry run', () => {
    expect(finalize()).to.deep.equal([{ kind: 'featureLevel', level: 2 }])
    expect(finalize({ validateOnly: true })).to.deep.equal([])
    expect(finalize({ brokers: [] }, 2)).to.deep.equal([])
  })

  it('are never lowered, and never exceed the newest level', () => {
    expect(finalize({ level: 1 }, 2)).to.include('INVALID_UPDATE_VERSION: cannot lower')
    for (const level of [-1, 0, NEWEST + 1]) expect(finalize({ level })).to.include(`unknown feature level ${level}`)
  })

  it('do not rise while a node is down or runs an older release', () => {
    const controllers = [
      { id: 1, release: UNREPORTED_RELEASE },
      { id: 2, release: undefined }
    ]
    expect(finalize({ controllers, brokers: [{ id: 1, epoch: 1, release: UNREPORTED_RELEASE }] })).to.equal(
      'INVALID_UPDATE_VERSION: cannot finalize feature level 2: controller 1 runs release 0.2 or earlier, ' +
        'controller 2 is down, broker 1 runs release 0.2 or earlier, broker 2 is down'
    )
  })

  it('ignore the release that a broker reported before it registered again', () => {
    const brokers = [1, 2].map((id) => ({ id, epoch: 1, release: OWN_RELEASE }))
    expect(finalize({ brokers })).to.include('broker 2 is down')
  })

  it('keep a broker of an older release from registering', () => {
    const register = (featureLevel: number, version: string) => {
      const { id: _id, epoch: _epoch, ...broker } = image.brokers.get(1)!
      const own = { brokerId: 1, clusterId: 'c', hasState: false, topicIds: [], release: { version, featureLevel: 1 } }
      const result = handle({ ...image, featureLevel }, { kind: 'registerBroker', ...broker, ...own })
      return result.ok ? 'NONE' : errorName(result.fault.code)
    }
    expect([register(1, ''), register(2, ''), register(2, '0.2.1')]).to.deep.equal([
      'NONE',
      'INCONSISTENT_CLUSTER_ID',
      'INVALID_UPDATE_VERSION'
    ])
  })

  it('keep a node from reading metadata of a level that it does not support', () => {
    const bytes = encodeRecord({ kind: 'featureLevel', level: NEWEST + 1 })
    expect(() => decodeRecord(bytes)).to.throw(`has finalized feature level ${NEWEST + 1}`)
  })

  it('are ready to rise only if every node is known to support a higher level', () => {
    const stateOf = (...levels: readonly (number | undefined)[]) =>
      upgradeStatus(
        1,
        levels.map((maxFeatureLevel, id) => ({ kind: 'broker', id, address: '', maxFeatureLevel }))
      ).state
    expect([stateOf(1, 1), stateOf(1, 2), stateOf(2, undefined), stateOf(2, 3)]).to.deep.equal([
      'finalized',
      'in-progress',
      'in-progress',
      'ready'
    ])
  })
})

describe('a cluster at feature level 1', () => {
  let cluster: Cluster
  let weir: Weir
  let kafka: KafkaClient
  const large = { name: 'large', partitions: 1, configs: { 'max.message.bytes': '10000000' } }

  before(async () => {
    cluster = await startCluster({ controllers: 3, brokers: 2, controllerConfig: { 'initial.feature.level': '1' } })
    weir = await cluster.connect()
    kafka = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    kafka?.close()
    await cluster?.close()
  })

  const untilState = (expected: string) =>
    until(async () => {
      const { state } = await weir.admin.describeUpgrade()
      return state === expected ? undefined : state
    })
  const failureOf = (call: Promise<unknown>) => call.then(() => 'no error', String)
  const advertisedLevel = async () => {
    const response = await kafka.send(apiVersions, 4, { clientSoftwareName: 'test', clientSoftwareVersion: '1' })
    return response.finalizedFeatures?.find(({ name }) => name === 'weir.version')?.maxVersionLevel
  }
  const update = async (levels: Readonly<Record<string, number>>, validateOnly = false) => {
    const featureUpdates = Object.entries(levels).map(([feature, maxVersionLevel]) => ({ feature, maxVersionLevel }))
    return (await kafka.send(updateFeatures, 2, { featureUpdates, validateOnly })).errorCode
  }

  it('rejects topic settings that release 0.2 would ignore', async () => {
    expect(await failureOf(weir.admin.createTopic(large))).to.include(
      'max.message.bytes=10000000 needs feature level 2'
    )
    await weir.admin.createTopic({ name: 'plain', partitions: 1, configs: { 'max.message.bytes': '8388608' } })
    const change = weir.admin.alterConfigs({ scope: 'topic', name: 'plain' }, { set: { 'flush.ms': '5' } })
    expect(await failureOf(change)).to.include('flush.ms=5 needs feature level 2')
  })

  it('starts a topic above leader epoch 0, because its name may have been used', async () => {
    expect((await weir.admin.describeTopic('plain')).partitions[0]!.leaderEpoch).to.be.above(0)
  })

  for (const kind of ['broker', 'controller'] as const) {
    it(`cannot be finalized while a ${kind} is down`, async () => {
      await untilState('ready')
      // For the controller, this also shows that a new active controller learns the releases of the other nodes.
      const id = kind === 'broker' ? 2 : (await weir.admin.describeQuorum()).leaderId
      await cluster[kind](id).stop()
      await untilState('in-progress')
      expect(await failureOf(weir.admin.finalizeUpgrade())).to.include(`${kind} ${id} is down`)
      await cluster[kind](id).start()
      await untilState('ready')
    })
  }

  it('warns in its health report that it can be finalized', async () => {
    expect((await weir.admin.describeHealth()).warnings.map(({ code }) => code)).to.include('upgrade-not-finalized')
  })

  it('is finalized by UpdateFeatures, unless the request is a dry run or has an invalid update', async () => {
    expect(await update({ 'weir.version': NEWEST }, true)).to.equal(0)
    expect(await update({ 'weir.version': NEWEST, 'metadata.version': 20 })).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    expect(await update({ 'weir.version': 0 })).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    expect(await advertisedLevel()).to.equal(1)
    expect(await update({ 'weir.version': NEWEST, 'transaction.version': 2 })).to.equal(0)
    await until(async () => ((await advertisedLevel()) === NEWEST ? undefined : 'the old level is advertised'))
    expect(await weir.admin.finalizeUpgrade()).to.deep.equal({ previousLevel: NEWEST, level: NEWEST })
    await weir.admin.createTopic(large)
  })
})
