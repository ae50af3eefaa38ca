// Scripted request sequences ("conversations") that each test one rule of the classic group protocol. Kafka's responses
// are recorded in kafka-responses.txt.

import {
  deleteGroups,
  describeGroups,
  findCoordinator,
  leaveGroup,
  listGroups,
  offsetDelete
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { subscription, text, type Conversation, type Member, type Recorder } from './conversation-recorder.ts'

/** Creates a stable group with two members. The first is the leader. */
async function pair(
  recorder: Recorder,
  instances: readonly (string | null)[] = [null, null]
): Promise<[Member, Member]> {
  const a = await recorder.member('a', instances[0])
  const b = await recorder.member('b', instances[1])
  await a.enter()
  await a.sync([a])
  const joining = b.enter()
  await recorder.until('PreparingRebalance', 2)
  await Promise.all([joining, a.join()])
  await Promise.all([b.sync(), a.sync([a, b])])
  return [a, b]
}

const describe = (recorder: Recorder, { client, name }: Member, groups = [recorder.group]) =>
  recorder.send(client, name, describeGroups, { groups })

const remove = (recorder: Recorder, { client, name }: Member, groupsNames = [recorder.group]) =>
  recorder.send(client, name, deleteGroups, { groupsNames })

const forget = (
  recorder: Recorder,
  { client, name }: Member,
  topic: string,
  partitions = [0],
  groupId = recorder.group
) =>
  recorder.send(client, name, offsetDelete, {
    groupId,
    topics: [{ name: topic, partitions: partitions.map((partitionIndex) => ({ partitionIndex })) }]
  })

export const CLASSIC: readonly Conversation[] = [
  {
    title: 'a member joins, works and leaves',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await describe(recorder, a)
      await a.enter()
      await describe(recorder, a)
      await a.heartbeat()
      await a.commit(3)
      await a.sync([a])
      await a.sync([])
      await a.heartbeat()
      await a.commit(5, {}, { metadata: 'noted' })
      await a.fetch([0, 1])
      await describe(recorder, a)
      await a.leave()
      await describe(recorder, a)
      await a.heartbeat()
      await a.commit(6)
      await a.sync([a])
      await a.join()
      await a.leave()
      await a.fetch()
    }
  },
  {
    title: 'a second member joins, and the first leaves',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      await a.enter()
      await a.sync([a])
      const joining = b.enter()
      await recorder.until('PreparingRebalance', 2)
      await describe(recorder, a)
      await a.heartbeat()
      await a.sync([a])
      await a.commit(7)
      await Promise.all([joining, a.join()])
      await describe(recorder, a)
      const syncing = b.sync()
      await a.sync([a, b])
      await syncing
      await describe(recorder, a)
      await a.leave()
      await b.heartbeat()
      await b.commit(8)
      await b.join()
      await b.sync([b])
      await describe(recorder, b)
    }
  },
  {
    title: 'members rejoin with unchanged metadata',
    play: async (recorder) => {
      const [a, b] = await pair(recorder)
      await b.join()
      await b.heartbeat()
      recorder.note('the leader rejoins')
      const again = a.join()
      await recorder.until('PreparingRebalance', 2)
      await b.heartbeat()
      await Promise.all([again, b.join()])
      recorder.note('while the group waits for assignments')
      await b.join()
      await a.join()
      await Promise.all([b.sync(), a.sync([a, b])])
    }
  },
  {
    title: 'a member changes its subscription',
    play: async (recorder) => {
      const [a, b] = await pair(recorder)
      const changed = b.join({ metadata: text('other') })
      await recorder.until('PreparingRebalance', 2)
      await Promise.all([changed, a.join()])
      recorder.note('while the group waits for assignments')
      const syncing = a.sync([a, b])
      await syncing
      const again = b.join({ metadata: text('third') })
      await recorder.until('PreparingRebalance', 2)
      await Promise.all([again, a.join()])
      const waiting = b.sync()
      const later = a.join({ metadata: text('fourth') })
      await waiting
      await b.heartbeat()
      await Promise.all([later, b.join({ metadata: text('third') })])
    }
  },
  {
    title: 'a member joins while the group waits for assignments',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      const c = await recorder.member('c')
      await a.enter()
      await a.sync([a])
      const joining = b.enter()
      await recorder.until('PreparingRebalance', 2)
      await Promise.all([joining, a.join()])
      const syncing = b.sync()
      const third = c.enter()
      await syncing
      await a.sync([a, b])
      await Promise.all([a.join(), b.join(), third])
      await Promise.all([b.sync(), c.sync(), a.sync([a, b])])
      await describe(recorder, a)
      await b.leave()
      const rest = c.join()
      await a.join()
      await rest
    }
  },
  {
    title: 'requests from another generation and from unknown members',
    play: async (recorder) => {
      const [a, b] = await pair(recorder)
      for (const generationId of [a.generationId - 1, a.generationId + 1, -1]) {
        await a.heartbeat({ generationId })
        await a.sync([a], { generationId })
        await a.commit(1, { generationIdOrMemberEpoch: generationId })
      }
      for (const memberId of ['nobody', '']) {
        await a.heartbeat({ memberId })
        await a.sync([a], { memberId })
        await a.commit(1, { memberId })
        await a.leave({ memberId })
      }
      await a.join({ memberId: 'nobody' })
      await a.commit(1, { memberId: '', generationIdOrMemberEpoch: -1 })
      await b.heartbeat()
    }
  },
  {
    title: 'requests for a group that does not exist',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.join({ memberId: 'nobody' })
      await a.heartbeat({ memberId: 'nobody', generationId: 1 })
      await a.heartbeat({ memberId: '', generationId: -1 })
      await a.sync([], { memberId: 'nobody', generationId: 1 })
      await a.leave({ memberId: 'nobody' })
      await a.commit(1, { memberId: 'nobody', generationIdOrMemberEpoch: 1 })
      await a.commit(1, { memberId: '', generationIdOrMemberEpoch: 1 })
      await a.fetch([0])
      await a.fetch()
      await describe(recorder, a)
      await remove(recorder, a)
      await forget(recorder, a, 'talk')
    }
  },
  {
    title: 'incompatible protocols',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      await a.enter({ protocolType: '' })
      await a.enter({ protocols: [] })
      await a.enter({ protocols: ['sticky', 'range'] })
      await a.sync([a], { protocolName: 'sticky' })
      await b.join({ protocolType: 'connect' })
      await b.join({ protocols: ['roundrobin'] })
      await b.join({ protocolType: '' })
      await b.join({ protocols: [] })
      const joining = b.enter({ protocols: ['roundrobin', 'range'] })
      await recorder.until('PreparingRebalance', 2)
      await a.join({ protocols: ['sticky', 'range'] })
      await joining
      await a.sync([a], { protocolName: 'sticky' })
      await a.sync([a], { protocolType: 'connect' })
      await a.sync([a], { protocolType: null, protocolName: null })
      await Promise.all([b.sync(), a.sync([a, b])])
      await a.join({ protocols: ['sticky'] })
      await a.heartbeat()
    }
  },
  {
    title: 'members vote for a protocol',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      const c = await recorder.member('c')
      await a.enter({ protocols: ['one', 'two'] })
      await a.sync([a], { protocolName: 'one' })
      const second = b.enter({ protocols: ['two', 'one'] })
      await recorder.until('PreparingRebalance', 2)
      const third = c.enter({ protocols: ['three', 'two', 'one'] })
      await recorder.until('PreparingRebalance', 3)
      await Promise.all([second, third, a.join({ protocols: ['one', 'two'] })])
    }
  },
  {
    title: 'timeouts out of range',
    play: async (recorder) => {
      const a = await recorder.member('a')
      for (const sessionTimeoutMs of [999, 0, -1, 1_800_001]) await a.join({ sessionTimeoutMs })
      await a.enter({ sessionTimeoutMs: 1_000, rebalanceTimeoutMs: -1 })
    }
  },
  {
    title: 'empty group ids',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const groupId = ''
      await a.join({ groupId })
      await a.heartbeat({ groupId })
      await a.sync([], { groupId })
      await recorder.send(a.client, 'a', leaveGroup, {
        groupId,
        memberId: 'x',
        members: [{ memberId: 'x', groupInstanceId: null }]
      })
      await a.commit(1, { groupId, generationIdOrMemberEpoch: 1, memberId: 'x' })
      await describe(recorder, a, [groupId])
      await forget(recorder, a, 'talk', [0], groupId)
      await a.commit(4, { groupId })
      await a.fetch([0], undefined, { groupId })
      await describe(recorder, a, [groupId])
      await forget(recorder, a, 'talk', [0], groupId)
      await remove(recorder, a, [groupId])
      await a.fetch([0], undefined, { groupId })
    }
  },
  {
    title: 'a simple consumer commits offsets',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.commit(10, {}, { metadata: 'é'.repeat(5) })
      await a.commit(0, {}, { partition: 2 })
      await a.commit(-5, {}, { partition: 1 })
      await a.commit(1, {}, { partition: 3 })
      await a.commit(1, {}, { partition: -1 })
      await a.commit(1, {}, { topic: { name: 'missing', topicId: '1'.repeat(32) } })
      await a.commit(1, {}, { metadata: 'm'.repeat(4_096), partition: 1 })
      await a.commit(1, {}, { metadata: 'é'.repeat(4_096), partition: 1 })
      await a.commit(1, {}, { metadata: 'm'.repeat(4_097), partition: 1 })
      await a.commit(1, { generationIdOrMemberEpoch: 3 })
      await a.commit(1, { memberId: 'nobody' })
      await a.commit(1, { groupInstanceId: 'static' })
      await a.fetch([0, 1, 2, 3])
      await a.fetch([0], { name: 'missing', topicId: '1'.repeat(32) })
      await a.fetch([0], undefined, { memberId: 'nobody', memberEpoch: 4 })
      await describe(recorder, a)
      await forget(recorder, a, 'talk', [0, 3])
      await forget(recorder, a, 'missing')
      await a.fetch([0, 2])
      await remove(recorder, a)
      await a.fetch([0, 2])
      await describe(recorder, a)
    }
  },
  {
    title: 'several partitions and topics in one commit',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const [first, second] = recorder.topics
      const at = (partitionIndex: number, committedOffset: number) => ({
        partitionIndex,
        committedOffset,
        committedMetadata: null,
        committedLeaderEpoch: 0
      })
      await a.commit(0, {
        topics: [
          { ...first!, partitions: [at(0, 1), at(9, 2), at(0, 3)] },
          { ...second!, partitions: [at(0, 4)] }
        ]
      })
      await a.commit(0, { topics: [] })
      await a.fetch([0, 0])
      await a.fetch(null)
      recorder.note('more than a batch can hold')
      await a.commit(0, {
        topics: [
          {
            ...first!,
            partitions: Array.from({ length: 300 }, () => ({ ...at(0, 1), committedMetadata: 'm'.repeat(4_096) }))
          }
        ]
      })
    }
  },
  {
    title: 'offsets of a subscribed topic are deleted',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const metadata = subscription('talk')
      await a.enter({ metadata })
      await forget(recorder, a, 'talk')
      await a.sync([a])
      await a.commit(1)
      await a.commit(2, {}, { topic: recorder.topics[1]! })
      await forget(recorder, a, 'talk')
      await forget(recorder, a, 'other')
      await a.fetch([0])
      await a.fetch([0], recorder.topics[1])
      await remove(recorder, a)
      await a.leave()
      await forget(recorder, a, 'talk')
      await remove(recorder, a)
      await remove(recorder, a)
    }
  },
  {
    title: 'offsets are deleted while members use another protocol type',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.enter({ protocolType: 'connect' })
      await a.sync([a], { protocolType: 'connect' })
      await a.commit(1)
      await forget(recorder, a, 'talk')
      await describe(recorder, a)
      await a.leave()
      await forget(recorder, a, 'talk')
    }
  },
  {
    title: 'a malformed subscription',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.enter({ metadata: Buffer.from('00017fffffff0002', 'hex') })
      await a.sync([a])
      await a.commit(1)
      await forget(recorder, a, 'talk')
      await describe(recorder, a)
    }
  },
  {
    title: 'groups are listed',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const list = async (statesFilter: readonly string[], typesFilter: readonly string[] = []) => {
        const found = await recorder.observe(
          listGroups,
          { statesFilter, typesFilter },
          recorder.isNewest ? listGroups.last : 0
        )
        const ours = found.groups.filter(({ groupId }) => groupId === recorder.group)
        const said = ours.map(
          ({ groupState, groupType, protocolType }) => `${protocolType || 'no type'} ${groupState} ${groupType}`
        )
        recorder.note(`listed with [${statesFilter.join()}] [${typesFilter.join()}]: ${found.errorCode} ${said.join()}`)
      }
      await a.commit(1)
      await list([])
      await a.enter()
      await list([])
      await a.sync([a])
      await list(['Stable'])
      await list(['stable', 'Empty'])
      await list(['Empty'])
      await list(['nonsense'])
      await list([], ['classic'])
      await list([], ['Classic', 'consumer'])
      await list([], ['consumer'])
      await list([], ['nonsense'])
      await a.leave()
      await list([])
    }
  },
  {
    title: 'a group is full',
    play: async (recorder) => {
      const [a, b] = await pair(recorder)
      const c = await recorder.member('c')
      const d = await recorder.member('d')
      const e = await recorder.member('e')
      const third = c.enter()
      await recorder.until('PreparingRebalance', 3)
      const fourth = d.enter()
      await recorder.until('PreparingRebalance', 4)
      await Promise.all([a.join(), b.join(), third, fourth])
      await e.enter()
      await Promise.all([b.sync(), c.sync(), d.sync(), a.sync([a, b, c, d])])
      await e.enter()
      await a.heartbeat()
    }
  },
  {
    title: 'a member stops sending heartbeats',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      await a.enter()
      await a.sync([a])
      const joining = b.enter({ sessionTimeoutMs: 2_000 })
      await recorder.until('PreparingRebalance', 2)
      await Promise.all([joining, a.join()])
      await Promise.all([b.sync(), a.sync([a, b])])
      await recorder.until('PreparingRebalance', 1)
      await a.heartbeat()
      await b.heartbeat()
      await a.join()
    }
  },
  {
    title: 'a member does not rejoin in time',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const b = await recorder.member('b')
      await a.enter({ rebalanceTimeoutMs: 1_500 })
      await a.sync([a])
      await b.enter({ rebalanceTimeoutMs: 1_500 })
      await b.sync([b])
      await a.heartbeat()
      await a.join()
    }
  },
  {
    title: 'a pending member id is not used',
    only: 'newest',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.join()
      await describe(recorder, a)
      await a.heartbeat()
      await a.sync([a])
      await a.commit(1, { generationIdOrMemberEpoch: 0 })
      await a.leave()
      await a.join()
      await describe(recorder, a)
    }
  },
  {
    title: 'several members leave at once',
    only: 'newest',
    play: async (recorder) => {
      const [a, b] = await pair(recorder, [null, 'second'])
      await recorder.send(a.client, 'a', leaveGroup, {
        groupId: recorder.group,
        members: [
          { memberId: a.memberId, groupInstanceId: null },
          { memberId: 'nobody', groupInstanceId: null },
          { memberId: 'nobody', groupInstanceId: 'second' },
          { memberId: '', groupInstanceId: 'third' },
          { memberId: '', groupInstanceId: 'second' },
          { memberId: b.memberId, groupInstanceId: null }
        ]
      })
      await describe(recorder, a)
      await recorder.send(a.client, 'a', leaveGroup, { groupId: recorder.group, members: [] })
    }
  },
  {
    title: 'a static member restarts',
    only: 'newest',
    play: async (recorder) => {
      const [a, b] = await pair(recorder, ['first', 'second'])
      const old = { memberId: b.memberId, groupInstanceId: 'second' }
      b.memberId = ''
      await b.join()
      await a.heartbeat()
      await b.heartbeat()
      await b.sync()
      recorder.note('with its previous member id')
      await b.heartbeat(old)
      await b.sync([], old)
      await b.commit(1, old)
      await b.leave(old)
      await b.join(old)
      recorder.note('with mismatched ids')
      await b.heartbeat({ groupInstanceId: 'first' })
      await b.heartbeat({ groupInstanceId: 'third' })
      await b.heartbeat({ groupInstanceId: null })
      await b.join({ memberId: 'nobody' })
      recorder.note('the leader restarts')
      a.memberId = ''
      await a.join()
      await a.sync([])
      await describe(recorder, a)
      await b.heartbeat()
      await b.leave({ memberId: '' })
      await a.heartbeat()
      await describe(recorder, a)
    }
  },
  {
    title: 'a static member restarts with another subscription',
    only: 'newest',
    play: async (recorder) => {
      const [a, b] = await pair(recorder, ['first', 'second'])
      b.memberId = ''
      await b.join({ metadata: text('other') })
      await a.heartbeat()
      b.memberId = ''
      await b.join({ protocols: ['sticky'] })
      const joining = b.join({ protocols: ['sticky', 'range'] })
      await joining
      await b.sync()
      await describe(recorder, a)
    }
  },
  {
    title: 'a static member restarts during a rebalance',
    only: 'newest',
    play: async (recorder) => {
      const [a, b] = await pair(recorder, ['first', 'second'])
      const again = a.join()
      await recorder.until('PreparingRebalance', 2)
      b.memberId = ''
      await Promise.all([again, b.join()])
      recorder.note('while the group waits for assignments')
      b.memberId = ''
      const joining = b.join()
      await recorder.until('PreparingRebalance', 2)
      await a.sync([a, b])
      await Promise.all([a.join(), joining])
      await Promise.all([b.sync(), a.sync([a, b])])
    }
  },
  {
    title: 'a member with metadata of 1 MiB',
    play: async (recorder) => {
      const a = await recorder.member('a')
      await a.enter({ metadata: new Uint8Array(2 ** 20) })
      await a.sync([a])
      await a.heartbeat()
      await describe(recorder, a)
      await a.join()
      await a.sync([a])
      await a.heartbeat()
    }
  },
  {
    title: 'a group id of maximum length',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const groupId = recorder.group.padEnd(32_767, '.')
      recorder.name(groupId, 'LONG')
      await a.enter({ groupId })
      await a.sync([a], { groupId })
      await a.commit(3, { groupId })
      await a.fetch([0], undefined, { groupId })
      await describe(recorder, a, [groupId])
    }
  },
  {
    title: 'coordinators are looked up',
    play: async (recorder) => {
      const a = await recorder.member('a')
      const find = async (keyType: number, key = recorder.group) => {
        const version = recorder.isNewest ? findCoordinator.last : 1
        const found = await recorder.observe(
          findCoordinator,
          { key, keyType, coordinatorKeys: [key, 'another'] },
          version
        )
        const all = recorder.isNewest ? found.coordinators : [found]
        const said = all.map(({ errorCode, nodeId }) => `${errorCode} ${nodeId}`)
        recorder.note(`coordinators of type ${keyType}: ${said.join()}`)
      }
      await find(0)
      await find(0, '')
      await find(7)
      await a.enter()
    }
  }
]
