// Tests how the group coordinator stores, fences, resets and deletes the delivery states of share groups.

import { expect } from 'chai'

import { encodeDeliveryState } from '../../../../broker/group/share/delivery-state.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type { CoordinatorFixture } from './coordinator-fixture.ts'
import {
  codeOf,
  compactLog,
  positionsOf,
  ShareTestMember,
  startShareCoordinator,
  StateCopy,
  WITHOUT_PAGES
} from './share-test-member.ts'

const MIB = 1024 * 1024

describe('the stored delivery state of a share group', () => {
  let fixture: CoordinatorFixture
  let member: ShareTestMember
  let copy: StateCopy
  beforeEach(async () => {
    fixture = await startShareCoordinator()
    member = new ShareTestMember(fixture, 'a')
    await member.join()
    copy = new StateCopy(fixture, 1, 5)
    expect([await copy.open(), await copy.write(1, 10)]).to.deep.equal(['none', 'NONE'])
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  const reset = (offset: number, partition = 0) =>
    fixture.groups.resetShareStates('g', [{ topic: 't', partition, offset }], NODE)

  describe('updates', () => {
    it('are ignored if they arrive after a later one, also by a new coordinator', async () => {
      await copy.write(3, 30)
      await copy.write(2, 20)
      await fixture.failOver()
      expect(await copy.open()).to.equal(30)
      await copy.write(2, 20)
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 30 })
      expect(await copy.write(4, 40)).to.equal('NONE')
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 40 })
    })

    it('are fenced once a later leader has opened the state', async () => {
      expect(await new StateCopy(fixture, 2, 6).open()).to.equal(10)
      await fixture.failOver()
      const outcomes = [await copy.write(2, 20), await copy.confirm(3), await new StateCopy(fixture, 3, 5).open()]
      expect(outcomes).to.deep.equal(Array<string>(3).fill('FENCED_LEADER_EPOCH'))
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 10 })
    })

    it('are fenced by another copy of the same leader, even after a delayed request to open the state', async () => {
      const next = new StateCopy(fixture, 2, 5)
      await next.open()
      await next.write(1, 50)
      const outcomes = [await copy.confirm(2), await copy.open(), await copy.write(3, 20)]
      expect(outcomes).to.deep.equal(Array<string>(3).fill('FENCED_STATE_EPOCH'))
      expect(await next.confirm(2)).to.equal('NONE')
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 50 })
    })

    it('are answered only after replication, and so are reads and confirmations', async () => {
      fixture.holdReplicas()
      let answered = 0
      const requests = [copy.write(2, 20), copy.confirm(3), positionsOf(fixture)].map((one) =>
        one.then(() => answered++)
      )
      await fixture.time.advance(100)
      expect(answered).to.equal(0)
      fixture.releaseReplicas()
      await Promise.all(requests)
    })

    it('are neither confirmed nor fenced by a deposed coordinator', async () => {
      fixture.isStillLeader = false
      expect(await copy.confirm(2)).to.equal('NOT_COORDINATOR')
      expect(await new StateCopy(fixture, 2, 5).confirm(1)).to.equal('NOT_COORDINATOR')
    })

    it('change nothing if they are corrupt, invalid or cannot be written', async () => {
      expect((await copy.send(2, Uint8Array.of(0, 1))).code).to.equal('INVALID_RECORD')
      expect(await new StateCopy(fixture, 0, 5).open()).to.equal('INVALID_REQUEST')
      fixture.rejectsWrites = true
      expect(await copy.write(2, 20)).to.equal('COORDINATOR_NOT_AVAILABLE')
      expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 10 })
    })

    it('are split into batches that fit in the log', async () => {
      fixture.setTopic('t', 20)
      const unfinished = Array.from({ length: 10_000 }, (_, at) => {
        return { first: 2 * at, last: 2 * at, deliveryCount: 1, notBeforeMs: 2 ** 41, isDead: false, reason: '' }
      })
      const state = encodeDeliveryState({ endOffset: 20_000, leaderEpoch: 5, deadLetters: 0, unfinished })
      const topicId = fixture.topicId('t')
      const partitions = Array.from({ length: 20 }, (_, partition) => ({
        topicId,
        partition,
        leaderEpoch: 5,
        owner: 2
      }))
      for (const sequence of [0, 1]) {
        await fixture.groups.syncShareStates(
          'g',
          partitions.map((one) => ({ ...WITHOUT_PAGES, ...one, sequence, state }))
        )
      }
      expect(state.length * 20).to.be.above(2 * MIB)
      expect(Math.max(...fixture.batches.map(({ length }) => length))).to.be.below(MIB)
      await fixture.failOver()
      const read = valueOf(await fixture.time.result(fixture.groups.readShareStates('g', NODE)))
      expect(read.map((one) => one.state?.unfinished.length)).to.deep.equal(Array<number>(20).fill(10_000))
    })
  })

  it('survives compaction, in which the group record may come last', async () => {
    for (let sequence = 2; sequence <= 100; sequence++) await copy.write(sequence, sequence)
    const other = new ShareTestMember(fixture, 'b')
    await other.join()
    await other.leave()
    // The group, its member, the state, and the record that marks the topic's last partition.
    expect(compactLog(fixture)).to.equal(4)
    await fixture.failOver()
    expect([await member.heartbeat(), await copy.confirm(101), await copy.open()]).to.deep.equal(['NONE', 'NONE', 100])
  })

  it('never expires', async () => {
    await member.leave()
    await fixture.time.advance(3 * 86_400_000)
    expect(await positionsOf(fixture)).to.deep.equal({ 't-0': 10 })
  })

  it('is not inherited by a re-created topic, and is deleted even if the first attempt fails', async () => {
    fixture.rejectsWrites = true
    fixture.deleteTopic('t')
    fixture.setTopic('t', 1)
    fixture.rejectsWrites = false
    expect(await copy.write(2, 20)).to.equal('UNKNOWN_TOPIC_ID')
    expect(await positionsOf(fixture)).to.deep.equal({})
    expect(await new StateCopy(fixture, 2).open()).to.equal('none')
    await member.leave()
    expect(compactLog(fixture)).to.equal(4)
    await fixture.failOver()
    expect(compactLog(fixture)).to.equal(2)
  })

  describe('administration', () => {
    it('requires a group without members', async () => {
      const { groups } = fixture
      const outcomes = [await reset(0), await groups.deleteShareStates('g', ['t'], NODE), await groups.delete('g')]
      expect(outcomes.map(codeOf)).to.deep.equal(Array<string>(3).fill('NON_EMPTY_GROUP'))
      expect(await copy.confirm(2)).to.equal('NONE')
    })

    it("resets a position, keeps the count of dead letters, and fences the leader's copy", async () => {
      await member.leave()
      await reset(4)
      expect([await copy.write(2, 20), await copy.open()]).to.deep.equal(['FENCED_STATE_EPOCH', 'FENCED_STATE_EPOCH'])
      expect(await new StateCopy(fixture, 2, 4).open()).to.equal('FENCED_LEADER_EPOCH')
      expect(await new StateCopy(fixture, 2, 5).open()).to.equal(4)
      expect(valueOf(await fixture.groups.readShareStates('g', NODE))[0]!.state?.deadLetters).to.equal(3)
      await reset(-1)
      expect(await new StateCopy(fixture, 3, 5).open()).to.equal('none')
    })

    it('rejects invalid positions one by one, and creates a missing group', async () => {
      const positions = [
        [0, -2],
        [1, 2 ** 53],
        [4, 0],
        [2, 7]
      ].map(([partition, offset]) => {
        return { topic: 't', partition: partition!, offset: offset! }
      })
      const results = valueOf(await fixture.groups.resetShareStates('new', positions, NODE))
      expect(results.map(({ fault }) => codeOf(fault))).to.deep.equal([
        'INVALID_REQUEST',
        'INVALID_REQUEST',
        'UNKNOWN_TOPIC_OR_PARTITION',
        'NONE'
      ])
      await fixture.failOver()
      expect(await positionsOf(fixture, 'new')).to.deep.equal({ 't-2': 7 })
    })

    it('deletes the states of one topic, or the whole group', async () => {
      fixture.setTopic('u', 1)
      await member.leave()
      await fixture.groups.resetShareStates('g', [{ topic: 'u', partition: 0, offset: 2 }], NODE)
      const deleted = valueOf(await fixture.groups.deleteShareStates('g', ['t', 'missing'], NODE))
      expect(deleted.map(({ fault }) => codeOf(fault))).to.deep.equal(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
      expect(await copy.write(2, 20)).to.equal('FENCED_STATE_EPOCH')
      expect(await positionsOf(fixture)).to.deep.equal({ 'u-0': 2 })
      expect(await fixture.groups.delete('g')).to.equal(undefined)
      expect(await copy.open()).to.equal('GROUP_ID_NOT_FOUND')
      await fixture.failOver()
      expect(valueOf(fixture.groups.listShareGroups(NODE))).to.deep.equal([])
      expect(compactLog(fixture)).to.equal(0)
    })

    describe('of many partitions', () => {
      const positions = Array.from({ length: 5_000 }, (_, partition) => ({ topic: 't', partition, offset: 1 }))
      beforeEach(async () => {
        fixture.setTopic('t', positions.length)
        await member.leave()
      })

      /** Starts `change`, and calls `interfere` while its first batch is being replicated. */
      async function interrupt<T>(change: () => Promise<T>, interfere: () => Promise<unknown>): Promise<T> {
        fixture.holdReplicas()
        const changed = change()
        await fixture.time.settle()
        const interfered = interfere()
        await fixture.time.settle()
        fixture.releaseReplicas()
        await interfered
        return fixture.time.result(changed)
      }

      it('starts the added partitions at offset 0, unless the reset names them', async () => {
        await reset(7, 4_998)
        const all = await fixture.time.result(positionsOf(fixture))
        expect([all['t-3'], all['t-4'], all['t-4998'], all['t-4999']]).to.deep.equal([undefined, 0, 7, 0])
      })

      it('writes one batch at a time, and stops when a member joins', async () => {
        const outcome = await interrupt(
          () => fixture.groups.resetShareStates('g', positions, NODE),
          () => member.join()
        )
        expect(codeOf(outcome)).to.equal('NON_EMPTY_GROUP')
      })

      it('limits the number of partitions for a long group id', async () => {
        const outcome = await fixture.time.result(fixture.groups.resetShareStates('x'.repeat(32_767), positions, NODE))
        expect(outcome).to.have.nested.property('fault.message').that.includes('5000 (limit 256')
      })

      it('also deletes a state that is opened during the deletion of the group', async () => {
        await fixture.time.result(fixture.groups.resetShareStates('g', positions, NODE))
        const outcome = await interrupt(
          () => fixture.groups.delete('g'),
          () => new StateCopy(fixture, 2, 5).open()
        )
        expect([outcome, compactLog(fixture)]).to.deep.equal([undefined, 0])
      })
    })
  })
})
