// Tests how the core calls and closes a list of features.

import { expect } from 'chai'

import { MetadataLoader } from '../../../broker/cluster/metadata-loader.ts'
import type { BrokerCore, Feature } from '../../../broker/core.ts'
import { attachFeatures, featureShutdownOrder, soleField } from '../../../broker/wiring/attach-features.ts'
import { closeInOrder } from '../../../broker/wiring/components.ts'
import type { Coordinators } from '../../../broker/wiring/coordinators.ts'
import type { WatchResponse } from '../../../src/lib/rpc/messages.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

describe('a list of features', () => {
  it('closes in reverse, each feature after its coordinators and after the previous one has finished', async () => {
    const closed: string[] = []
    const closing = (name: string) => ({ close: () => void closed.push(name) })
    const features = [
      { ...closing('first'), internalTopics: [{ topic: {} }, { topic: {}, runtime: closing('coordinator') }] },
      {},
      { close: () => Promise.resolve().then(closing('last').close) }
    ] as Feature[]
    await closeInOrder(featureShutdownOrder(features))
    expect(closed).to.deep.equal(['last', 'coordinator', 'first'])
  })

  it("reports one feature's error in a metadata change, and gives the change to the next", async () => {
    const time = new FakeTime()
    const events: unknown[] = []
    const failure = new Error('a bug')
    const features: Feature[] = [
      {
        metadataChanged: () => {
          throw failure
        }
      },
      { metadataChanged: (_change, _previous, next) => events.push(next.offset) }
    ]
    const core = { groups: {}, logs: {}, replicas: {}, onInternalError: (error: unknown) => events.push(error) }
    const loader = new MetadataLoader(new FakeLogger(), time, time)
    attachFeatures(features, core as unknown as BrokerCore, loader, {} as Coordinators)
    const image = { image: true, toOffset: 7, recordsBefore: 0, records: [], controllerEpoch: 1 }
    loader.accept(image as unknown as WatchResponse)
    await loader.idle()
    expect([...events, loader.publishedOffset]).to.deep.equal([failure, 7, 7])
  })

  it('does not let a second feature replace the stage of the first', () => {
    const feature: Feature = { produceStage: () => 'next' }
    expect(soleField([{}], 'produceStage')).to.equal(undefined)
    expect(soleField([{}, feature], 'produceStage')).to.equal(feature.produceStage)
    expect(() => soleField([feature, feature], 'produceStage')).to.throw('2 features have a produceStage')
  })
})
