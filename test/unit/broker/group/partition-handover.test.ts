// Tests how partitions are assigned to and revoked from a client that joins a group over a gRPC stream.

import { expect } from 'chai'

import { PartitionHandover } from '../../../../broker/group/stream/partition-handover.ts'
import type { MemberPartition } from '../../../../broker/group/stream/stream-messages.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'

const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  topics: new Map([['id', { id: 'id', name: 't', partitions: [] }]]),
  topicIdByName: new Map([['t', 'id']])
}

const of = (...partitions: readonly number[]) => (partitions.length === 0 ? [] : [{ topicId: 'id', partitions }])
const numbers = (partitions: readonly MemberPartition[] | undefined) => partitions?.map(({ partition }) => partition)

describe('PartitionHandover', () => {
  it('owns assigned partitions immediately, and revoked partitions until the client confirms', () => {
    const handover = new PartitionHandover()
    handover.assign(of(0, 1), IMAGE)
    expect(numbers(handover.next()?.assigned)).to.deep.equal([0, 1])
    expect(handover.next(), 'no further step').to.equal(undefined)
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

  it('reassigns a partition that the member regains while its revocation is unconfirmed', () => {
    const handover = new PartitionHandover()
    handover.assign(of(0), IMAGE)
    handover.next()
    handover.assign([], IMAGE)
    const { number } = handover.next()!
    handover.assign(of(0), IMAGE)
    expect(handover.next(), 'the revocation is unconfirmed').to.equal(undefined)
    handover.confirm(number)
    expect(numbers(handover.next()?.assigned)).to.deep.equal([0])
  })

  it('lets a returning member keep its partitions unless it had dropped out of the group', () => {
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
    expect(lost.ownedTopicIds([{ topic: 't', partition: 0 }])[0], 'another member may have committed since').to.equal(
      undefined
    )
    expect(lost.next(), 'the revocation is unconfirmed').to.equal(undefined)
    lost.confirm(step.number)
    expect(lost.next()).to.deep.include({ revoked: [], assigned: [{ topic: 't', topicId: 'id', partition: 0 }] })
  })
})
