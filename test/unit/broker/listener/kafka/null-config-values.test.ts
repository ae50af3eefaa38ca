// Tests null configuration values, which kafka-go sends in place of empty values.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { incrementalAlterConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

describe('null as the value of a topic setting', () => {
  it('is accepted only for a list of throttled replicas', async () => {
    const cluster = await startCluster({ controllers: 1, brokers: 1 })
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    try {
      await (await cluster.connect()).admin.createTopic({ name: 'orders' })
      const setToNull = async (name: string) => {
        const { responses } = await client.send(incrementalAlterConfigs, 0, {
          validateOnly: false,
          resources: [{ resourceType: 2, resourceName: 'orders', configs: [{ name, configOperation: 0, value: null }] }]
        })
        return errorName(responses[0]!.errorCode)
      }
      expect(await setToNull('leader.replication.throttled.replicas')).to.equal('NONE')
      expect(await setToNull('follower.replication.throttled.replicas')).to.equal('NONE')
      expect(await setToNull('cleanup.policy')).to.equal('INVALID_REQUEST')
      expect(await setToNull('retention.ms')).to.equal('INVALID_REQUEST')
    } finally {
      client.close()
      await cluster.close()
    }
  })
})
