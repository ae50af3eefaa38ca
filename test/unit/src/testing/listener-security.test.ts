// Tests that an in-process cluster applies `kafka.security` to its Kafka listeners.

import { expect } from 'chai'

import { apiVersions } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { scratch } from '../../../support/scratch.ts'
import { secureCluster } from '../../../support/secure-cluster.ts'

describe('startCluster with kafka.security', () => {
  const newDir = scratch('listener-security')

  it('serves a plaintext listener on a broker that requires TLS elsewhere', async () => {
    const secure = await secureCluster(newDir())
    await using cluster = secure.cluster
    const address = cluster.broker(1).kafkaAddress
    await secure.restart({}, { 'kafka.listen': `OPEN://${address}`, 'kafka.security': 'OPEN:PLAINTEXT' })
    const client = await KafkaClient.connect(address)
    const { errorCode } = await client.send(apiVersions, 0, {}).finally(() => {
      client.close()
    })
    expect(errorCode).to.equal(0)
  })
})
