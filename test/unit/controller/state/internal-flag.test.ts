// Tests who owns a topic named `__weir_dead_jobs` across upgrades. Users of release 0.3 could have that name.

import { expect } from 'chai'

import { createAuthorizer } from '../../../../src/lib/access/access.ts'
import { deadJobsTopicName, isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { OWN_RELEASE } from '../../../../src/lib/metadata/feature-level.ts'
import { DEAD_JOBS_TOPIC, RESERVED_DEAD_JOBS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { StateCluster } from './cluster.ts'

const POLICY = [{ key: 'cleanup.policy', value: 'delete' }]

function finalize(cluster: StateCluster, level: number): void {
  const brokers = [{ id: 1, epoch: cluster.epoch(1), release: OWN_RELEASE }]
  cluster.run({ kind: 'finalizeUpgrade', level, validateOnly: false, controllers: [], brokers })
}

describe('the owner of __weir_dead_jobs', () => {
  for (const [title, levels, topic, isInternal] of [
    ['a user of 0.3, who skips 0.4', [2, 4], { configs: POLICY }, false],
    ['a user of 0.3, who has run 0.4', [2, 3, 4], {}, false],
    ['the brokers of 0.4', [3, 4], { isInternal: true }, true],
    ['a user', [4], { configs: POLICY }, false],
    ['the brokers', [4], { isInternal: true }, true]
  ] as const) {
    it(`remains ${title}`, () => {
      const cluster = new StateCluster(levels[0]).brokers(1)
      const config = { 'super.users': 'User:admin', 'allow.everyone.if.no.acl.found': true }
      const access = createAuthorizer(config, () => cluster.image, undefined as never)!
      const mayRead = () => access.isAuthorized({ type: 'User', name: 'app' }, 'fetch', DEAD_JOBS_TOPIC)
      expect(mayRead()).to.equal(false)
      const { topicId } = cluster.create(DEAD_JOBS_TOPIC, { replicationFactor: 1, ...topic })
      for (const level of levels) {
        finalize(cluster, level)
        for (const isForBrokers of [false, true]) cluster.create(DEAD_JOBS_TOPIC, { isInternal: isForBrokers })
        expect(cluster.topicId(DEAD_JOBS_TOPIC)).to.equal(topicId)
        expect([isInternalTopic(cluster.image, DEAD_JOBS_TOPIC), mayRead()]).to.deep.equal([isInternal, !isInternal])
      }
      expect(deadJobsTopicName(cluster.image)).to.equal(isInternal ? DEAD_JOBS_TOPIC : RESERVED_DEAD_JOBS_TOPIC)
    })
  }
})
