// Tests when the copy of a repartition topic may continue after a gap.

import { expect } from 'chai'

import { findPurges } from '../../../../../broker/features/mirror/manager/streams-purges.ts'
import type { SelectedTopic } from '../../../../../broker/features/mirror/manager/topic-selection.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../../src/lib/kafka-client/kafka-source.ts'
import { listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'

const name = 'app-v2-x-repartition'
const STOPPED = {
  name,
  copy: { id: 'id', mirror: { stop: { code: 'gap' } } },
  original: { name, topicId: '', partitions: [{ partitionIndex: 0, leaderId: 1 }] }
} as unknown as SelectedTopic

/** Two groups have committed the start of the topic. The second one responds with `errorCode`. */
function sourceWith(errorCode: number): KafkaSource {
  const topics = [{ name, partitions: [{ partitionIndex: 0, errorCode: 0, offset: 3, committedOffset: 3 }] }]
  const groups = [
    { groupId: 'app', errorCode: 0 },
    { groupId: 'app-v2', errorCode }
  ].map((group) => ({ ...group, groupState: 'Empty', groupType: 'classic', topics }))
  return {
    metadata: () => Promise.resolve({ brokers: new Map([[1, {}]]), topics: new Map() }),
    broker: () => Promise.resolve({ versionOf: () => 8 }),
    send: (_broker: number, api: unknown) =>
      Promise.resolve(api === listOffsets ? { topics } : { errorCode: 0, groups })
  } as unknown as KafkaSource
}

describe('the purges of Kafka Streams', () => {
  it('are not accepted while a group that may be the application cannot be read', async () => {
    expect(await findPurges(sourceWith(0), [STOPPED])).to.deep.equal([{ topicId: 'id', startOffsets: [3] }])
    expect(await findPurges(sourceWith(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS), [STOPPED])).to.deep.equal([])
  })
})
