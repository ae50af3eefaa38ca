// Tests the permissions of ShareFetch and ShareAcknowledge within a share session, over TLS and SASL.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { LocalCluster } from '../../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type NewAcl, type Weir } from '../../../../../src/client/index.ts'
import { findCoordinator } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { shareGroupHeartbeat } from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import { PASSWORD, RequestSender, SETTINGS } from '../../../src/lib/access/callers.ts'
import { until } from '../../../../support/ledger.ts'
import { scratch } from '../../../../support/scratch.ts'
import { accept, release, ShareMember, summaryOf } from '../../../../support/share-member.ts'

const USERS = ['alice', 'bob']

describe('permissions in a share session', () => {
  const newDir = scratch('share-permissions')
  const members: ShareMember[] = []
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      data: newDir(),
      secure: true,
      logLevel: 'error',
      brokerConfig: SETTINGS,
      controllerConfig: SETTINGS
    })
    weir = await connect(readClientFile(cluster.clientFile!))
    await Promise.all(USERS.map((user) => weir.admin.setUser(user, PASSWORD)))
  })
  after(async () => {
    for (const { client } of members) client.close()
    await weir.close()
    await cluster.close()
  })

  const read = (user: string, resourceType: NewAcl['resourceType'], resourceName: string): NewAcl => ({
    principal: `User:${user}`,
    operation: 'READ',
    resourceType,
    resourceName
  })

  /** Creates a queue that both users may read, in which Alice holds offset 0. Both use the same member id. */
  async function createQueue(name: string): Promise<readonly [alice: ShareMember, bob: ShareMember]> {
    const { admin } = weir
    await admin.addAcls(USERS.flatMap((user) => [read(user, 'GROUP', name), read(user, 'TOPIC', name)]))
    await admin.alterConfigs({ scope: 'group', name }, { set: { 'share.auto.offset.reset': 'earliest' } })
    await admin.createTopic({ name, partitions: 1, replicationFactor: 1 })
    await using producer = weir.producer()
    for (const value of ['a', 'b']) await producer.send({ topic: name, value })
    const { topicId } = await admin.describeTopic(name)
    for (const user of USERS) {
      members.push(new ShareMember(await new RequestSender(cluster).connectKafka(user), name, topicId, 'member'))
    }
    const [alice, bob] = members.slice(-2) as [ShareMember, ShareMember]
    await until(async () => {
      await alice.client.send(findCoordinator, 3, { key: name, keyType: 0 })
      const join = { groupId: name, memberId: 'member', memberEpoch: 0, rackId: null, subscribedTopicNames: [name] }
      const { errorCode } = await alice.client.send(shareGroupHeartbeat, 1, join)
      return errorCode === 0 ? undefined : errorName(errorCode)
    })
    await alice.take(1)
    return [alice, bob]
  }

  it("keep a user out of another user's session, even with the same member id", async () => {
    const [alice, bob] = await createQueue('shared')
    for (const shareSessionEpoch of [alice.epoch, -1]) {
      expect(await bob.acknowledge([accept(0)], { shareSessionEpoch })).to.equal('SHARE_SESSION_NOT_FOUND')
    }
    expect(summaryOf(await bob.take(1))).to.equal('1#1')
    expect(await bob.acknowledge([accept(0)])).to.equal('INVALID_RECORD_STATE')
    expect(await alice.acknowledge([release(0)])).to.equal('NONE')
  })

  for (const type of ['TOPIC', 'GROUP'] as const) {
    it(`are checked again for each request, for the ${type.toLowerCase()}`, async () => {
      const name = `revoked-${type}`
      const [alice, bob] = await createQueue(name)
      const denied = `${type}_AUTHORIZATION_FAILED`
      await weir.admin.addAcls([{ ...read('alice', type, name), permission: 'DENY' }])
      await until(async () => ((await alice.acknowledge([])) === denied ? undefined : 'Alice still has access'))
      expect(await alice.acknowledge([accept(0)])).to.equal(denied)
      const { deliveries, error } = await alice.fetch()
      expect([error, deliveries]).to.deep.equal([denied, []])
      alice.client.close()
      expect(summaryOf(await bob.take(2)).split(' ')).to.have.members(['0#2', '1#1'])
    })
  }
})
