// Tests that a new Raft store starts as a non-voter. Also tests that the store persists its voter set and its promotion
// to voter.

import { expect } from 'chai'

import { decodeState, encodeState } from '../../../../controller/store/log-codec.ts'
import { EMPTY_STATE } from '../../../../controller/store/load-store.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { change, hard, memoryStoreFixture, snapshot } from './store-fixture.ts'

const VOTERS = [
  { id: 1, storeId: 0x0123456789ac },
  { id: 2, storeId: 2 ** 48 }
]
const STORE_ID = VOTERS[0]!.storeId

describe('voter state of a store', () => {
  it('starts as non-voting, with a store id derived from the directory id', async () => {
    const store = await memoryStoreFixture().open()
    expect(store.loaded.voterState).to.deep.equal({ storeId: STORE_ID, canVote: false, initialVoters: [] })
    await store.close()
    const other = await memoryStoreFixture().open({ random: { id: () => 'f'.repeat(32) } })
    expect(other.loaded.voterState.storeId).to.equal(2 ** 48)
    await other.close()
  })

  it('keeps the voter set and then the voter status across power losses and other writes', async () => {
    const fixture = memoryStoreFixture()
    const steps = [
      { storeId: STORE_ID, canVote: false, initialVoters: VOTERS },
      { storeId: STORE_ID, canVote: true, initialVoters: VOTERS },
      { storeId: STORE_ID, canVote: true, initialVoters: [] }
    ]
    for (const voterState of steps) {
      let store = await fixture.open()
      await store.save(change({ voterState }))
      fixture.losePower()
      store = await fixture.open()
      expect(store.loaded.voterState).to.deep.equal(voterState)
      const { term, commit } = store.saved
      await store.save(change({ hardState: hard(term + 1, 1, commit) }))
      await store.save(change({ snapshot: snapshot(commit + 5, term + 1), hardState: hard(term + 1, 1, commit + 5) }))
      fixture.losePower()
      store = await fixture.open()
      expect(store.loaded.voterState).to.deep.equal(voterState)
      await store.close()
    }
  })

  it('never becomes non-voting again, and never changes its voter set', async () => {
    const fixture = memoryStoreFixture()
    const rejected = async (canVote: boolean, initialVoters: typeof VOTERS) => {
      const store = await fixture.open()
      let error: unknown
      await store
        .save(change({ voterState: { storeId: STORE_ID, canVote, initialVoters } }))
        .catch((reason: unknown) => {
          error = reason
        })
      await store.close()
      return error
    }
    expect(await rejected(false, VOTERS)).to.equal(undefined)
    expect(await rejected(false, VOTERS.slice(0, 1))).to.be.instanceOf(AssertionError)
    expect(await rejected(true, VOTERS)).to.equal(undefined)
    expect(await rejected(false, VOTERS)).to.be.instanceOf(AssertionError)
  })

  it('is rejected when initial voters are missing', () => {
    const value = encodeState({ ...EMPTY_STATE, voterState: { canVote: true, initialVoters: VOTERS } })
    expect(decodeState(value)).to.deep.include({ ok: true })
    expect(decodeState(value.subarray(0, value.length - 16)).ok).to.equal(false)
  })
})
