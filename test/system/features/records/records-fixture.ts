// A cluster of three brokers for the tests of the `Records` service, with thin clients that last for one test.

import { afterEach } from 'mocha'

import type { NewTopic } from '../../../../src/client/types.ts'
import { useCluster } from '../../../support/cluster-fixture.ts'
import { ThinClient } from './thin-client.ts'

export function useRecordsCluster(brokerConfig: Readonly<Record<string, string>> = {}) {
  const clients: ThinClient[] = []
  afterEach(() => {
    for (const client of clients.splice(0)) client.close()
  })
  const fixture = useCluster({ controllers: 1, brokerConfig })
  let topics = 0
  return {
    fixture,
    through: (broker: number) => {
      clients.push(new ThinClient(fixture.cluster.broker(broker).address))
      return clients.at(-1)!
    },
    newTopic: async (topic: Partial<NewTopic> = {}) => {
      const name = topic.name ?? `topic${++topics}`
      await fixture.weir.admin.createTopic({ partitions: 1, replicationFactor: 3, ...topic, name })
      return name
    },
    /** Reads a topic with the SDK. */
    stored: async (topic: string) => {
      const found = []
      for await (const one of fixture.weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
        found.push({ partition: one.partition, offset: one.offset, value: Buffer.from(one.value ?? '').toString() })
      }
      return found
    }
  }
}
