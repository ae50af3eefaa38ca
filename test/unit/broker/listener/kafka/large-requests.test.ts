// Tests that very large requests, which are processed over several event loop iterations, give the same results as
// small ones.

import { expect } from 'chai'

import { ByteReader } from '../../../../../src/lib/base/bytes.ts'
import { joinParts } from '../../../../support/bytes.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import {
  readLargeRequest,
  readRequest,
  readRequestHeader,
  readSmallRequest,
  writeLargeResponse,
  writeRequest,
  writeResponse
} from '../../../../../src/lib/kafka/api.ts'
import { describeGroups } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import type { Sliced } from '../../../../../src/lib/kafka/sliced-codec.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { APIS } from '../../../src/lib/kafka/apis.ts'
import { sampleStruct } from '../../../src/lib/kafka/samples.ts'

function finish<T>(work: Sliced<T>): { readonly value: T; readonly slices: number } {
  for (let slices = 1; ; slices++) {
    const step = work.next()
    if (step.done === true) return { value: step.value, slices }
  }
}

function afterHeader(parts: readonly Uint8Array[]): ByteReader {
  const reader = new ByteReader(Buffer.concat(parts).subarray(4))
  readRequestHeader(reader)
  return reader
}

describe('large Kafka requests', () => {
  it('are decoded and encoded identically with and without slicing, in every version of every API', () => {
    const random = seededRandom(1)
    for (const api of APIS) {
      for (let version = api.first; version <= api.last; version++) {
        const header = { version, correlationId: 1, clientId: null }
        const request = writeRequest(api, header, sampleStruct(api.request, version, random))
        expect(
          finish(readLargeRequest(api, version, afterHeader(request))).value,
          `${api.name} v${version}`
        ).to.deep.equal(readRequest(api, version, afterHeader(request)))
        const response = sampleStruct(api.response, version, random)
        expect(
          joinParts(finish(writeLargeResponse(api, version, 1, response)).value),
          `${api.name} v${version}`
        ).to.deep.equal(joinParts(writeResponse(api, version, 1, response)))
      }
    }
  })

  for (const [count, length] of [
    [50_000, 1],
    [100, 30_000]
  ] as const) {
    it(`take at least ten slices for ${count} names of ${length} bytes`, () => {
      const groups = new Array<string>(count).fill('x'.repeat(length))
      const request = writeRequest(describeGroups, { version: 5, correlationId: 1, clientId: null }, { groups })
      expect(readSmallRequest(describeGroups, 5, afterHeader(request))).to.equal(undefined)
      expect(finish(readLargeRequest(describeGroups, 5, afterHeader(request))).slices).to.be.at.least(10)
      const response = { groups: groups.map((groupId) => ({ groupId })) }
      expect(finish(writeLargeResponse(describeGroups, 5, 1, response)).slices).to.be.at.least(10)
    })
  }

  it('preserve the order of appends and fetches within a request and on a connection', async () => {
    await using cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 'one', partitions: 1 }] })
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    const records = buildBatch([{ key: null, value: null, headers: [], timestamp: 0 }])
    const send = (indexes: readonly number[]) =>
      client.send(produce, 9, {
        acks: -1,
        timeoutMs: 30_000,
        topicData: [
          { name: 'none', partitionData: [{ index: 0 }] },
          { name: 'one', partitionData: indexes.map((index) => ({ index, records })) }
        ]
      })
    const indexes = Array.from({ length: 12_000 }, (_, index) => index % 4_000)
    const [large, small] = await Promise.all([send(indexes), send([0])])
    const responses = large.responses[1]!.partitionResponses
    expect(responses.map(({ index }) => index)).to.deep.equal(indexes)
    expect(
      [...responses, ...small.responses[1]!.partitionResponses]
        .filter(({ errorCode }) => errorCode === 0)
        .map(({ baseOffset }) => baseOffset)
    ).to.deep.equal([0, 1, 2, 3])
    const fetched = await client.send(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [
        {
          topic: 'one',
          partitions: indexes.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1_000 }))
        }
      ]
    })
    const [first, ...others] = fetched.responses[0]!.partitions
    expect([first!.records?.length, others.length]).to.deep.equal([4 * records.length, 3_999])
    expect(others.every(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)).to.equal(true)
    const partitions = Array.from({ length: 6_000 }, (_, partition) => ({
      partition,
      fetchOffset: 0,
      partitionMaxBytes: 1
    }))
    const { sessionId } = await client.send(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      sessionEpoch: 0,
      topics: [{ topic: 'one', partitions }]
    })
    const rest = await client.send(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      sessionId,
      sessionEpoch: 1,
      topics: [],
      forgottenTopicsData: [{ topic: 'one', partitions: partitions.map(({ partition }) => partition).slice(0, -1) }]
    })
    expect(rest.responses[0]!.partitions.map(({ partitionIndex }) => partitionIndex)).to.deep.equal([5_999])
    client.close()
  })
})
