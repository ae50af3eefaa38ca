// Tests Publish tokens and errors in a cluster with brokers of release 0.5 and of this one.

import { expect } from 'chai'

import { decodeToken, encodeToken, EPOCH_MAX } from '../../../broker/features/records/publish/producer-token.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { valueOf } from '../../../src/lib/base/error-code.ts'
import { skip } from '../interop/external-program.ts'
import { record, ThinClient } from '../features/records/thin-client.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'
import { rollNodes } from './earlier-release/roll.ts'

const topic = 'orders'

describe('Publish with brokers of release 0.5 and of this one @slow', () => {
  let cluster: LocalCluster | undefined
  const clients: ThinClient[] = []
  after(async () => {
    for (const client of clients) client.close()
    cluster?.killAll()
    await cluster?.close()
  })

  it("accepts each other's tokens, also after the last epoch, and recommends a renewal", async function () {
    const built = await buildEarlierRelease(EARLIER_RELEASES.find(({ name }) => name === '0.5')!)
    if ('missing' in built) return skip(this, built.missing)
    cluster = await LocalCluster.start({ controllers: 1, brokers: 2, port: 'free', release: built.directory })
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    clients.push(...cluster.bootstrap.map((address) => new ThinClient(address)))
    const [earlier, current] = clients as [ThinClient, ThinClient]
    await rollNodes(weir, cluster.brokers.slice(1))
    // Each release leads one partition.
    await weir.admin.createTopic({ name: topic, partitions: 2, replicationFactor: 1 })
    expect(new Set((await weir.admin.listPartitions([topic])).map(({ leader }) => leader)).size).to.equal(2)

    const first = valueOf(decodeToken(await earlier.token(topic)))
    let producerToken = encodeToken({ ...first, epoch: EPOCH_MAX })
    for (const client of [current, earlier]) {
      producerToken = (await client.publish({ topic, producerToken })).producerToken
      for (const partition of [0, 1]) {
        const request = { topic, producerToken, partition, records: [record('a')] }
        const response = await client.publish(request)
        for (const other of clients) expect((await other.publish(request)).positions).to.deep.equal(response.positions)
        const refusal = await current.refusal({ ...request, records: [record('b')] })
        expect(refusal).to.match(/or a later one; of 1 record: 1 not stored .* renew the token by sending it/)
        producerToken = response.producerToken
      }
    }

    await rollNodes(weir, cluster.brokers.slice(0, 1))
    for (const partition of [0, 1]) {
      const delayed = { topic, producerToken: encodeToken(first), partition, records: [record('late')] }
      expect(await current.refusal(delayed)).to.match(/^FAILED_PRECONDITION: producer_token is stale/)
    }
  })
})
