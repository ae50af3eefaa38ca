// Tests min.insync.replicas=2 with brokers down. Unsafe writes must be rejected, and acknowledged writes must survive.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { NO_VIOLATIONS, Ledger, pause, until } from '../../support/ledger.ts'
import { othersOf, useCluster } from '../../support/cluster-fixture.ts'
import { allInSync, expectSameReplicas } from '../../support/replicas.ts'

describe('min.insync.replicas=2', () => {
  const fixture = useCluster()
  const configs = { 'min.insync.replicas': '2' }

  it('keeps accepting writes with one of three brokers down', async () => {
    const { topic, ledger } = await fixture.startWorkload({ configs })
    const leader = await fixture.cluster.leaderOf(topic, 0)
    await fixture.cluster.broker(leader).kill()
    await ledger.progress()
    await fixture.cluster.broker(leader).restart()
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('rejects writes without appending while two of three brokers are down, and resumes when they return', async () => {
    const { topic, ledger } = await fixture.startWorkload({ configs })
    const leader = await fixture.cluster.leaderOf(topic, 0)
    const followers = othersOf(leader).map((id) => fixture.cluster.broker(id))
    await ledger.stop()
    await Promise.all(followers.map((follower) => follower.kill()))
    await isrIs(topic, 1)
    const [before] = await fixture.weir.admin.offsets(topic, 'end')
    const impatient = new Ledger(fixture.weir, {
      topic,
      partitions: 1,
      producer: { deliveryTimeoutMs: 400, retryBackoffMs: 50 }
    }).start()
    await pause(300)
    await impatient.stop()
    expect(impatient.ackedCount).to.equal(0)
    expect(impatient.failures).to.not.have.length(0)
    for (const { code } of impatient.failures) expect(code).to.equal(ErrorCode.REQUEST_TIMED_OUT)
    expect(impatient.failures[0]!.message).to.contain('min.insync.replicas=2')
    const once = fixture.weir.producer({ deliveryTimeoutMs: 300, requestTimeoutMs: 200, idempotent: false })
    const rejection = await once.send({ topic, partition: 0, key: 'x', value: 'y' }).catch((error: unknown) => error)
    expect((rejection as Error).message).to.contain('nothing was written')
    expect((await fixture.weir.admin.offsets(topic, 'end'))[0]!.offset).to.equal(before!.offset)
    ledger.start()
    await Promise.all(followers.map((follower) => follower.restart()))
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('withholds the acknowledgment of a record that was not replicated before the ISR shrank', async () => {
    const { topic, ledger } = await fixture.startWorkload({ configs })
    await ledger.stop()
    const leader = await fixture.cluster.leaderOf(topic, 0)
    const followers = othersOf(leader).map((id) => fixture.cluster.broker(id))
    // Query the leader directly, because the other brokers are about to be isolated.
    const peer = grpcNetwork().dial(fixture.cluster.broker(leader).address)
    const producer = fixture.weir.producer({ deliveryTimeoutMs: 15_000 })
    await producer.send({ topic, partition: 0, key: 'p0k0', value: 'warm' })
    for (const follower of followers) follower.isolate()
    let hasResponded = false
    const sent = producer.send({ topic, partition: 0, key: 'late', value: 'x' }).finally(() => {
      hasResponded = true
    })
    await until(async () => {
      const { topics } = await peer.call(methods.data.getMetadata, { topics: [topic] }, 1_000)
      return topics[0]!.partitions[0]!.isr.length === 1 ? undefined : 'the ISR has not shrunk'
    })
    await pause(200)
    peer.close()
    expect(hasResponded, 'responded with an ISR of one').to.equal(false)
    for (const follower of followers) follower.heal()
    const { offset } = await sent
    await allInSync(fixture.weir, topic)
    const consumer = fixture.weir.consumer({ partitions: [{ topic, partition: 0, from: offset }], until: 'end' })
    const keys: string[] = []
    for await (const record of consumer) keys.push(Buffer.from(record.key!).toString())
    expect(keys).to.deep.equal(['late'])
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('stays leaderless and loses nothing until the last ISR member returns', async () => {
    const { topic, ledger } = await fixture.startWorkload()
    const leader = await fixture.cluster.leaderOf(topic, 0)
    const [first, second] = othersOf(leader).map((id) => fixture.cluster.broker(id))
    await Promise.all([first!.kill(), second!.kill()])
    await isrIs(topic, 1)
    await ledger.progress()
    await fixture.cluster.broker(leader).kill()
    await Promise.all([first!.restart(), second!.restart()])
    await fixture.cluster.ready()
    // The dead broker remains the leader in the metadata until it is fenced. No other broker may ever be elected.
    await until(async () => {
      const [partition] = (await fixture.weir.admin.describeTopic(topic)).partitions
      expect([...partition!.isr, ...(partition!.eligible ?? [])]).to.deep.equal([leader])
      expect(partition!.leader).to.be.oneOf([leader, -1])
      return partition!.leader === -1 ? undefined : 'the dead leader is not fenced yet'
    })
    await fixture.cluster.broker(leader).restart()
    await ledger.progress()
    expect(await ledger.check()).to.include({ ...NO_VIOLATIONS, failed: 0 })
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  it('restores the partition with a requested unclean election, and the ISR grows again', async () => {
    const { topic, ledger } = await fixture.startWorkload()
    await ledger.stop()
    const leader = await fixture.cluster.leaderOf(topic, 0)
    const [first, second] = othersOf(leader).map((id) => fixture.cluster.broker(id))
    await Promise.all([first!.kill(), second!.kill()])
    await isrIs(topic, 1)
    await fixture.cluster.broker(leader).kill()
    await Promise.all([first!.restart(), second!.restart()])
    await fixture.cluster.ready()
    await until(async () => {
      const [partition] = (await fixture.weir.admin.describeTopic(topic)).partitions
      return partition!.leader === -1 ? undefined : 'the dead leader is not fenced yet'
    })
    await fixture.weir.admin.electLeaders([{ topic, partition: 0 }], { unclean: true })
    expect(await fixture.cluster.leaderOf(topic, 0)).to.not.equal(leader)
    await fixture.weir.producer().send({ topic, partition: 0, key: 'after', value: 'x' })
    await fixture.cluster.broker(leader).restart()
    await expectSameReplicas(fixture.cluster, fixture.weir, topic)
  })

  function isrIs(topic: string, size: number): Promise<void> {
    return until(async () => {
      const { isr } = (await fixture.weir.admin.describeTopic(topic)).partitions[0]!
      return isr.length === size ? undefined : `the ISR is ${isr.join(',')}, expected size ${size}`
    })
  }
})
