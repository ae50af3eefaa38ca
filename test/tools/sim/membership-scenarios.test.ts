// Changes the controller quorum of a simulated cluster at moments that a real cluster cannot be made to hit.

import { expect } from 'chai'

import { noop } from '../../../src/lib/base/async.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { scenario, type Scenario } from './scenario.ts'
import type { SimNode } from './sim-node.ts'

/** Replaces all voters with a new one, without the help of a broker. Resolves with the removed controllers. */
async function replaceVoters({ cluster, world }: Scenario): Promise<readonly SimNode[]> {
  const old = [...cluster.controllers]
  const voter = cluster.addController({ join: true })
  voter.start()
  const { network } = cluster.clientPorts('operator')
  const first = network.dial(old[0]!.address)
  const last = network.dial(voter.address)
  const request = { id: voter.id, address: voter.address, learnerOnly: false }
  await world.sleep(1_000)
  expect(await first.call(methods.admin.addController, request, 5_000)).to.have.property('voter', true)
  for (const { id } of old) await last.call(methods.admin.removeController, { id, learnerOnly: false }, 5_000)
  expect(cluster.voters.map(({ id }) => id)).to.deep.equal([voter.id])
  return old
}

describe('membership scenarios', () => {
  // An operator who is told that a controller is no member deletes its data, but an uncommitted removal can be reverted.
  it('does not report a controller as unknown while its removal is uncommitted', () =>
    scenario(1, 1, async ({ cluster, weir, world }) => {
      const leader = cluster.activeController!
      const followers = cluster.controllers.filter((node) => node !== leader)
      const { id } = followers[0]!
      for (const { stores } of followers) stores.stall(400)
      const first = weir.admin.removeController(id)
      await world.until(() => cluster.voterSets.length > 1, 400, 1)
      expect(cluster.voters).to.have.length(3)
      const error = await weir.admin.removeController(id).catch((reason: unknown) => reason)
      expect(error).to.have.property('name', 'VOTER_NOT_FOUND')
      expect(cluster.voters).to.have.length(2)
      await first
    }))

  it('does not report a deposed controller whose disk is stalled as the leader of the next term', () =>
    scenario(1, 1, async ({ cluster, weir, world }) => {
      const leader = cluster.activeController!
      const peer = cluster.clientPorts('operator').network.dial(leader.address)
      const describeQuorum = () => peer.call(methods.admin.describeQuorum, {}, 1_000)
      const { term } = await describeQuorum()
      leader.stores.stall(2_000)
      weir.admin.createTopic({ name: 'blocked', partitions: 1 }).catch(noop)
      const terms = new Set<number>()
      for (let poll = 0; poll < 1_500; poll++) {
        describeQuorum().then((quorum) => quorum.leaderId === leader.id && terms.add(quorum.term), noop)
        await world.sleep(1)
      }
      expect(cluster.activeController!.id).not.to.equal(leader.id)
      expect([...terms]).to.deep.equal([term])
    }))

  // Swarm seed 170062: the simulator forgot a committed removal, and reported a violation of M14.
  it('remembers a committed removal while all controllers are down', () =>
    scenario(1, 1, async ({ cluster, weir }) => {
      await weir.admin.removeController(3)
      for (const node of cluster.controllers) node.losePower()
      expect(cluster.voters.map(({ id }) => id)).to.deep.equal([1, 2])
    }))

  it('remembers the voters across a restart of a broker, while no other node can tell it', () =>
    scenario(1, 1, async (fixture) => {
      const { cluster, world } = fixture
      for (const node of await replaceVoters(fixture)) cluster.retire(node)
      await world.sleep(1_000)
      for (const node of [...cluster.controllers, ...cluster.brokers]) node.losePower()
      const broker = cluster.node('b1')
      broker.start()
      await world.sleep(1_000)
      const peer = cluster.clientPorts('monitor').network.dial(broker.address)
      const { controllers } = await peer.call(methods.node.describeNode, {}, 1_000)
      expect(controllers.map(({ id }) => id)).to.deep.equal([4])
    }))

  // Swarm seed 181415: only brokers passed the voters on, so none found the quorum if none had seen the change.
  it('finds the quorum after all voters were replaced while every broker was down', () =>
    scenario(1, 1, async (fixture) => {
      const { cluster, world } = fixture
      for (const node of cluster.brokers) node.kill()
      for (const node of await replaceVoters(fixture)) cluster.retire(node)
      for (const node of cluster.brokers) node.start()
      expect(await world.until(() => cluster.isFullyUp, 10_000)).to.equal(true)
    }))

  it('finds the quorum after all voters were replaced while every broker was cut off, and the old ones still run', () =>
    scenario(1, 1, async (fixture) => {
      const { cluster, world } = fixture
      const heal = cluster.split(['b1', 'b2', 'b3'], ['c1', 'c2', 'c3', 'c4'])
      await replaceVoters(fixture)
      const fencedCount = () => [...cluster.image!.brokers.values()].filter(({ fenced }) => fenced).length
      expect(await world.until(() => fencedCount() === 3, 10_000)).to.equal(true)
      await world.sleep(30_000)
      heal()
      expect(await world.until(() => fencedCount() === 0, 10_000)).to.equal(true)
    }))
})
