// Changes the controller quorum of a simulated cluster at moments that a real cluster cannot be made to hit.

import { expect } from 'chai'

import { scenario } from './scenario.ts'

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

  // Swarm seed 170062: the simulator forgot a committed removal, and reported a violation of M14.
  it('remembers a committed removal while all controllers are down', () =>
    scenario(1, 1, async ({ cluster, weir }) => {
      await weir.admin.removeController(3)
      for (const node of cluster.controllers) node.losePower()
      expect(cluster.voters.map(({ id }) => id)).to.deep.equal([1, 2])
    }))
})
