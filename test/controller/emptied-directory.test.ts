// Tests the first start of a cluster, and controllers whose data directory was emptied.

import { expect } from 'chai'

import { RaftBench, type Voter } from './raft-bench.ts'

describe('controllers with an emptied data directory', () => {
  let bench: RaftBench
  afterEach(async () => {
    await bench.stop()
    await bench.time.advance(0)
    expect(bench.time.pending).to.equal(0)
  })

  const lost = async (node: Voter) => {
    await node.powerLoss()
    node.wipe()
    await node.start()
  }
  const canVote = () => bench.nodes.filter(({ running }) => running).map(({ driver }) => driver.status().canVote)

  it('the first start waits for all controllers and logs why, but later starts need only a majority', async () => {
    bench = new RaftBench(3)
    const [first, second, third] = bench.nodes
    await first!.start()
    await second!.start()
    await bench.time.advance(20_000)
    expect(bench.leader).to.equal(undefined)
    const warnings = first!.ports.logger.lines.filter(({ text }) => text === 'controller is not a voter yet')
    expect(warnings.length).to.equal(2)
    expect(warnings[0]!.fields).to.include({ unheard: '3', replaced: '' })
    await third!.start()
    await bench.elected()
    await bench.commit('a')
    await bench.time.advance(200)
    expect(canVote()).to.deep.equal([true, true, true])
    for (const node of bench.nodes) await node.powerLoss()
    await first!.start()
    await third!.start()
    await bench.elected()
    await bench.commit('b')
  })

  it('the first start survives a power loss of all controllers at any moment', async () => {
    for (let ms = 0; ms <= 30; ms += 2) {
      bench = await new RaftBench(3).start()
      await bench.time.advance(ms)
      for (const node of bench.nodes) await node.powerLoss()
      for (const node of bench.nodes) await node.start()
      await bench.elected()
      await bench.commit('a')
      await bench.stop()
    }
  })

  it('an emptied follower receives the entire log from the leader and becomes a voter again', async () => {
    bench = await new RaftBench(3, { snapshotEntries: 5 }).start()
    const leader = await bench.elected()
    for (const word of ['a', 'b', 'c', 'd', 'e', 'f', 'g']) await bench.commit(word)
    const [follower, other] = bench.others(leader)
    await lost(follower!)
    await bench.time.until('the follower is a voter', () => follower!.driver.status().canVote)
    expect(bench.leader).to.equal(leader)
    expect(follower!.applied).to.deep.equal(leader.applied)
    await leader.powerLoss()
    await bench.elected()
    await bench.commit('h')
    expect(other!.applied).to.deep.equal(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'])
  })

  it('an emptied leader comes back as a follower', async () => {
    bench = await new RaftBench(3).start()
    const leader = await bench.elected()
    await bench.commit('a')
    await lost(leader)
    await bench.time.until('the former leader is a voter', () => leader.driver.status().canVote)
    expect(leader.applied).to.deep.equal(['a'])
    await bench.commit('b')
  })

  it('an emptied controller and one that lacks a committed entry elect no leader, so the entry is kept', async () => {
    bench = await new RaftBench(3).start()
    const leader = await bench.elected()
    await bench.commit('a')
    const [emptied, behind] = bench.others(leader)
    // `b` is on the leader and on one follower. That follower loses its store, and the leader loses power.
    await behind!.powerLoss()
    await bench.commit('b')
    await leader.powerLoss()
    await lost(emptied!)
    await behind!.start()
    await bench.time.advance(20_000)
    expect(bench.leader).to.equal(undefined)
    await leader.start()
    await bench.elected()
    await bench.commit('c')
    await bench.time.until('all vote', () => canVote().every(Boolean))
    for (const { applied } of bench.nodes) expect(applied).to.deep.equal(['a', 'b', 'c'])
  })

  it('two of five controllers can be emptied at the same time', async () => {
    bench = await new RaftBench(5).start()
    const leader = await bench.elected()
    await bench.commit('a')
    const [first, second] = bench.others(leader)
    await lost(first!)
    await lost(second!)
    await bench.time.until('all vote', () => canVote().every(Boolean))
    await bench.commit('b')
    for (const { applied } of bench.nodes) expect(applied).to.deep.equal(['a', 'b'])
  })

  it('a restart does not change whether a controller may vote', async () => {
    bench = await new RaftBench(3).start()
    const leader = await bench.elected()
    await bench.commit('a')
    const [emptied, other] = bench.others(leader)
    await other!.powerLoss()
    await lost(emptied!)
    await bench.time.advance(100)
    await emptied!.powerLoss()
    await emptied!.start()
    await bench.time.advance(5_000)
    // The leader must step down too, because it has no contact with a majority of voting stores.
    expect(canVote()).to.deep.equal([1, 2, 3].filter((id) => id !== other!.id).map((id) => id !== emptied!.id))
    expect(bench.leader).to.equal(undefined)
    await other!.start()
    await bench.time.until('all vote', () => canVote().every(Boolean))
    await emptied!.powerLoss()
    await emptied!.start()
    expect(emptied!.driver.status().canVote).to.equal(true)
  })
})
