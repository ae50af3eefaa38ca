// Tests how the core calls and closes a list of features.

import { expect } from 'chai'

import type { Feature } from '../../../broker/core.ts'
import { featureShutdownOrder, soleField } from '../../../broker/wiring/attach-features.ts'
import { closeInOrder } from '../../../broker/wiring/components.ts'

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

  it('does not let a second feature replace the stage of the first', () => {
    const feature: Feature = { produceStage: () => 'next' }
    expect(soleField([{}], 'produceStage')).to.equal(undefined)
    expect(soleField([{}, feature], 'produceStage')).to.equal(feature.produceStage)
    expect(() => soleField([feature, feature], 'produceStage')).to.throw('2 features have a produceStage')
  })
})
