// Weir gives the answers that Kafka gave to the same conversations. `make kafka-answers` asks Kafka again.

import { expect } from 'chai'

import { startCluster, type Cluster } from '../../src/testing/cluster.ts'
import { ALL, answersOf, prepare, readAnswers, SETTINGS } from './kafka-answers.ts'
import type { TopicNames } from './talk.ts'

describe('conversations with a group coordinator', () => {
  const answers = readAnswers()
  let cluster: Cluster
  let topics: readonly TopicNames[]

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, brokerConfig: SETTINGS })
    topics = await prepare(cluster.kafkaBootstrap[0]!)
  })
  after(() => cluster.close())

  it('are those that Kafka was asked', () => {
    expect([...answers.keys()]).to.deep.equal(ALL.map(({ title }) => title))
  })

  for (const played of ALL) {
    it(played.title, async () => {
      expect(await answersOf(cluster.kafkaBootstrap[0]!, topics, played)).to.deep.equal(answers.get(played.title))
    })
  }
})
