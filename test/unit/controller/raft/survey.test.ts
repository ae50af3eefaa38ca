// Tests the rules that a restarted node follows in case its store was rolled back.

import { expect } from 'chai'

import { LostCommitError } from '../../../../controller/raft/follower.ts'
import type { RaftNode, RaftOptions } from '../../../../controller/raft/node.ts'
import { plainMessage, snapshotMessage, type Message } from '../../../../controller/raft/types.ts'
import { hard, snapshot } from '../store/store-fixture.ts'
import { done, log, single } from './small-cluster.ts'

const PROCESS_ID = 77
const TIMEOUT_TICKS = 50

function restarted(more: Partial<RaftOptions> = {}): RaftNode {
  const survey = { processId: PROCESS_ID, timeoutTicks: TIMEOUT_TICKS }
  return single({ hardState: hard(1, 0, 1), entries: log(1, 1), survey, ...more })
}

function reply(from: number, term: number, index: number, context = PROCESS_ID): Message {
  return plainMessage('survey-reply', from, 1, term, { index, logTerm: 1, context })
}

/** Returns a node that has two entries, and has learned that node 2 has five and is in term 3. */
function surveyed(): RaftNode {
  const node = restarted()
  for (const message of [reply(2, 3, 5), reply(3, 1, 2)]) node.step(message)
  return node
}

function responses(node: RaftNode, message: Message): readonly Message[] {
  node.step(message)
  return done(node).messages
}

function grants(node: RaftNode, term: number, index: number): boolean {
  return responses(node, plainMessage('vote', 3, 1, term, { index, logTerm: 1 })).some(({ reject }) => !reject)
}

function campaignsWithin(node: RaftNode, ticks: number): boolean {
  for (let tick = 0; tick < ticks; tick++) node.tick()
  return done(node).messages.some(({ kind }) => kind === 'pre-vote')
}

describe('the survey of a restarted Raft node', () => {
  it('blocks votes and acknowledgments until every voter has replied to this process', () => {
    const node = restarted()
    const append = plainMessage('append', 3, 1, 1, { index: 2, logTerm: 1 })
    for (const message of [reply(3, 1, 2), reply(2, 1, 2, PROCESS_ID - 1)]) node.step(message)
    expect(grants(node, 2, 2)).to.equal(false)
    expect(responses(node, append)).to.deep.equal([])
    node.step(reply(2, 1, 2))
    expect(responses(node, append)[0]).to.include({ index: 2, reject: false, storeId: PROCESS_ID })
  })

  it('allows a vote only in a new term, and for a log that is as recent as every reported one', () => {
    expect([grants(surveyed(), 3, 5), grants(surveyed(), 4, 4), grants(surveyed(), 4, 5)]).to.deep.equal([
      false,
      false,
      true
    ])
  })

  it('rejects a leader that another voter has deposed', () => {
    const append = plainMessage('append', 3, 1, 1, { index: 2, logTerm: 1 })
    expect(responses(surveyed(), append)[0]).to.include({ term: 3, index: 0 })
  })

  it('stops waiting for the most recent log if its node does not become the leader', () => {
    const node = surveyed()
    expect(campaignsWithin(node, 2 * TIMEOUT_TICKS - 1)).to.equal(false)
    expect(campaignsWithin(node, 20)).to.equal(true)
    expect(node.missedVoters).to.deep.equal([2])
  })

  it('starts its timeout at the first contact, and then skips the terms that the absent voter may have led', () => {
    const node = restarted()
    expect(campaignsWithin(node, 10 * TIMEOUT_TICKS)).to.equal(false)
    node.step(reply(3, 1, 2))
    expect(campaignsWithin(node, TIMEOUT_TICKS - 1)).to.equal(false)
    expect(campaignsWithin(node, 20)).to.equal(true)
    expect([node.term, node.missedVoters]).to.deep.equal([4_000, [2]])
  })

  it('does not depose a working leader when it times out', () => {
    const node = restarted()
    node.step(plainMessage('heartbeat', 3, 1, 1))
    campaignsWithin(node, TIMEOUT_TICKS)
    expect([node.term, node.missedVoters]).to.deep.equal([1, [2, 3]])
  })

  it('does not delay a sole voter, or a node whose peers run an older release', () => {
    const sole = restarted({ voters: [1] })
    const upgraded = restarted()
    sole.campaign()
    expect(sole.role).to.equal('leader')
    upgraded.skipSurvey()
    expect(grants(upgraded, 2, 2)).to.equal(true)
  })

  it('is followed by heartbeats whose commit index may cover entries that the node has lost', () => {
    const node = surveyed()
    for (const commit of [2, 5]) node.step(plainMessage('heartbeat', 2, 1, 3, { commit }))
    expect(node.commit).to.equal(1)
  })
})

describe('a follower whose committed entries the leader lacks', () => {
  const messages = {
    'the previous entry': plainMessage('append', 2, 1, 9, { index: 4, logTerm: 9 }),
    'a new entry': plainMessage('append', 2, 1, 9, { entries: log(1, 1, 1, 9, 9) }),
    'a compacted entry': plainMessage('append', 2, 1, 9, { index: 1, logTerm: 9 }),
    'a snapshot': snapshotMessage(2, 1, 9, snapshot(3, 9))
  }
  for (const [name, message] of Object.entries(messages)) {
    it(`detects the conflict in ${name}`, () => {
      const node = single({ hardState: hard(1, 0, 4), snapshot: snapshot(2, 1), entries: log(1, 1, 1, 1), applied: 2 })
      expect(() => {
        node.step(message)
      }).to.throw(LostCommitError)
    })
  }
})
