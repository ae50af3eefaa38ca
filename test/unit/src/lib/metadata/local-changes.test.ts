// Tests the actions that a broker must take after a metadata change, using a table of before and after states.

import { expect } from 'chai'

import { MetadataDelta } from '../../../../../src/lib/metadata/delta.ts'
import { localChanges } from '../../../../../src/lib/metadata/local-changes.ts'
import type { MetadataRecord, PartitionImage } from '../../../../../src/lib/metadata/records.ts'
import { replayed } from './samples.ts'

const state = (more: Partial<PartitionImage>): PartitionImage => ({
  replicas: [1, 2, 3],
  isr: [1, 2, 3],
  leader: 1,
  leaderEpoch: 5,
  partitionEpoch: 9,
  adding: [],
  removing: [],
  leaderRecovering: false,
  ...more
})

const topic: MetadataRecord = { kind: 'topic', topicId: 't', name: 'name' }
const partition = (index: number, image: PartitionImage): MetadataRecord => ({
  kind: 'partition',
  topicId: 't',
  partition: index,
  ...image
})

/** Returns the change kinds for broker `id` when partition 0 changes from `before` to `after`. */
function kinds(id: number, before: PartitionImage | undefined, after: PartitionImage): string[] {
  const previous = before === undefined ? replayed([]) : replayed([topic, partition(0, before)])
  const delta = new MetadataDelta(previous)
  if (before === undefined) delta.replay(topic)
  delta.replay(partition(0, after))
  return localChanges(id, delta, previous, delta.apply(1)).map(({ kind }) => kind)
}

describe('local changes', () => {
  const table: readonly [string, number, PartitionImage | undefined, PartitionImage, string[]][] = [
    ['a new partition to lead', 1, undefined, state({}), ['lead']],
    ['a new partition to follow', 2, undefined, state({}), ['follow']],
    ['a new partition on other brokers', 4, undefined, state({}), []],
    [
      'this broker becomes the leader',
      2,
      state({}),
      state({ leader: 2, leaderEpoch: 6, partitionEpoch: 10 }),
      ['lead']
    ],
    [
      'another broker becomes the leader',
      1,
      state({}),
      state({ leader: 2, leaderEpoch: 6, partitionEpoch: 10 }),
      ['follow']
    ],
    ['the same leader in a new epoch', 1, state({}), state({ leaderEpoch: 6, partitionEpoch: 10 }), ['lead']],
    ['a follower under the same leader in a new epoch', 2, state({}), state({ leaderEpoch: 6 }), ['follow']],
    ['an ISR change in the same epoch', 1, state({}), state({ isr: [1], partitionEpoch: 10 }), ['update']],
    ['an ISR change on a follower', 2, state({}), state({ isr: [1], partitionEpoch: 10 }), ['update']],
    [
      'the partition loses its leader',
      1,
      state({}),
      state({ leader: -1, leaderEpoch: 6, partitionEpoch: 10 }),
      ['stop']
    ],
    ['an ISR change without a leader', 2, state({ leader: -1 }), state({ leader: -1, isr: [2] }), ['update']],
    ['the replica is removed', 3, state({}), state({ replicas: [1, 2], isr: [1, 2], partitionEpoch: 10 }), ['delete']],
    [
      'the replica is added',
      4,
      state({}),
      state({ replicas: [1, 2, 3, 4], adding: [4], partitionEpoch: 10 }),
      ['follow']
    ]
  ]
  for (const [name, id, before, after, expected] of table) {
    it(`${name}: ${expected.join() || 'nothing'}`, () => {
      expect(kinds(id, before, after)).to.deep.equal(expected)
    })
  }

  it('orders changes as delete, lead, follow when a topic is re-created under the same name', () => {
    const previous = replayed([topic, partition(0, state({}))])
    const delta = new MetadataDelta(previous)
    delta.replay({ kind: 'topic', topicId: 'new', name: 'other' })
    for (const [index, leader] of [2, 1].entries()) {
      delta.replay({ kind: 'partition', topicId: 'new', partition: index, ...state({ leader }) })
    }
    delta.replay({ kind: 'removeTopic', topicId: 't' })
    const changes = localChanges(1, delta, previous, delta.apply(1))
    expect(
      changes.map(({ kind, topicId, topic: name, partition: index }) => [kind, topicId, name, index])
    ).to.deep.equal([
      ['delete', 't', 'name', 0],
      ['lead', 'new', 'other', 1],
      ['follow', 'new', 'other', 0]
    ])
  })

  it('returns nothing for the unchanged partitions of a changed topic', () => {
    const previous = replayed([topic, partition(0, state({})), partition(1, state({}))])
    const delta = new MetadataDelta(previous)
    delta.replay({ kind: 'partitionChange', topicId: 't', partition: 1, partitionEpoch: 10, leader: 2 })
    expect(localChanges(1, delta, previous, delta.apply(1)).map(({ partition: index }) => index)).to.deep.equal([1])
  })
})
