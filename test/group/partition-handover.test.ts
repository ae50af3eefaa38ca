// What a member with a stream is told to read and to give up, step by step.

import { expect } from 'chai'

import { PartitionHandover } from '../../broker/group/stream/partition-handover.ts'
import type { MemberPartition } from '../../broker/group/stream/stream-messages.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/metadata/image.ts'

const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  topics: new Map([['id', { id: 'id', name: 't', partitions: [] }]]),
  topicIdByName: new Map([['t', 'id']])
}

const of = (...partitions: readonly number[]) => (partitions.length === 0 ? [] : [{ topicId: 'id', partitions }])
const numbers = (partitions: readonly MemberPartition[] | undefined) => partitions?.map(({ partition }) => partition)

describe('PartitionHandover', () => {
  it('owns what it has assigned at once, and what it has revoked until that is confirmed', () => {
    const handover = new PartitionHandover()
    handover.assign(of(0, 1), IMAGE)
    expect(numbers(handover.next()?.assigned)).to.deep.equal([0, 1])
    expect(handover.next(), 'all is said').to.equal(undefined)
    handover.assign(of(0), IMAGE)
    const step = handover.next()!
    expect(numbers(step.revoked)).to.deep.equal([1])
    expect(handover.owned).to.deep.equal(of(0, 1))
    handover.confirm(step.number - 1)
    expect(handover.owned, 'an older number').to.deep.equal(of(0, 1))
    handover.confirm(step.number)
    expect(handover.owned).to.deep.equal(of(0))
    expect(handover.ownedTopicIds([0, 1].map((partition) => ({ topic: 't', partition })))).to.deep.equal([
      'id',
      undefined
    ])
  })

  it('assigns a partition anew that it gets back while the client gives it up', () => {
    const handover = new PartitionHandover()
    handover.assign(of(0), IMAGE)
    handover.next()
    handover.assign([], IMAGE)
    const { number } = handover.next()!
    handover.assign(of(0), IMAGE)
    expect(handover.next(), 'the client still gives it up').to.equal(undefined)
    handover.confirm(number)
    expect(numbers(handover.next()?.assigned)).to.deep.equal([0])
  })

  it('lets a member that comes back go on, unless it was none for a while', () => {
    const back = new PartitionHandover()
    back.resume([{ topic: 't', partition: 0 }], IMAGE)
    back.assign(of(0, 1), IMAGE)
    expect(back.next()).to.deep.include({ revoked: [], assigned: [{ topic: 't', topicId: 'id', partition: 1 }] })
    const lost = new PartitionHandover()
    lost.resume([{ topic: 't', partition: 0 }], IMAGE)
    lost.loseAll()
    lost.assign(of(0), IMAGE)
    const step = lost.next()!
    expect(step).to.deep.include({ revoked: [{ topic: 't', topicId: 'id', partition: 0 }], assigned: [] })
    expect(lost.ownedTopicIds([{ topic: 't', partition: 0 }])[0], 'others may have committed more').to.equal(undefined)
    expect(lost.next(), 'the client still gives it up').to.equal(undefined)
    lost.confirm(step.number)
    expect(lost.next()).to.deep.include({ revoked: [], assigned: [{ topic: 't', topicId: 'id', partition: 0 }] })
  })
})
