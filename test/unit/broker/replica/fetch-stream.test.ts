// Tests reading structured records across a corrupt batch. The reader gets the preceding records and then an error, and
// other subscriptions are not affected.

import { expect } from 'chai'

import { recompressInline } from '../../../../broker/wiring/compression-thread.ts'
import { serveFetchStream } from '../../../../broker/listener/grpc/fetch-stream-handler.ts'
import { RecordDecoder, type DecodedRecords } from '../../../../broker/replica/fetch/record-decoder.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { TaskQueue } from '../../../../src/lib/base/task-queue.ts'
import type { MessageStream, StreamHandlers } from '../../../../src/lib/ports.ts'
import type { FetchStreamRequest, FetchStreamResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { batch, concat } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { receivedResponse } from '../../../support/wire-messages.ts'
import { start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)

/** Builds a batch whose records cannot be decoded, as after disk corruption. */
function corruptBatch(baseOffset: number): Uint8Array {
  const bytes = batch(baseOffset, { records: 2 })
  bytes.fill(0xff, 61)
  return bytes
}

describe('structured records', () => {
  it('stop before a corrupt batch, and return an error when that batch comes first', () => {
    const decode = (batches: readonly Uint8Array[], from: number) =>
      new RecordDecoder(10_000, recompressInline).decode(batches, { from, nextOffset: 6, maxBytes: 10_000 }).next()
        .value as DecodedRecords
    const parts = [concat(batch(0, { records: 2 }), batch(2)), concat(corruptBatch(3), batch(5))]
    const { count, fault, nextOffset } = decode(parts, 1)
    expect([fault, nextOffset, count]).to.deep.equal([undefined, 3, 2])
    const rest = decode(parts.slice(1), 3)
    expect([errorName(rest.fault!.code), rest.nextOffset, rest.count]).to.deep.equal(['CORRUPT_MESSAGE', 3, 0])
  })

  it('are pushed up to a corrupt batch, which then closes only their subscription', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    await broker.apply(...topic(TOPIC_ID, 'orders', [1], [1]))
    const [hurt, well] = [0, 1].map((index) => broker.replicas.partition(TOPIC_ID, index)!)
    for (const bytes of [batch(0), corruptBatch(0), batch(0)]) hurt!.leader!.append(bytes)
    const sent: string[] = []
    let handlers: StreamHandlers<FetchStreamRequest> | undefined
    const stream: MessageStream<FetchStreamResponse, FetchStreamRequest> = {
      handle: (given) => {
        handlers = given
      },
      send: (response) => {
        const { partitions } = receivedResponse(methods.data.fetchStream, response)
        for (const { subscription, status, records } of partitions) {
          if (status!.code !== 0) sent.push(`${subscription}: ${status!.name}`)
          for (const { offset } of records) sent.push(`${subscription}: ${offset}`)
        }
        return true
      },
      pause: () => {},
      resume: () => {},
      end: () => {},
      destroy: (reason) => {
        sent.push(JSON.stringify(reason))
      }
    }
    serveFetchStream(
      { ...broker.ports, replicas: broker.replicas, image: broker.image },
      new TaskQueue(time),
      { principal: ANONYMOUS },
      stream
    )
    handlers!.message({ open: { form: 0, creditBytes: 100_000 } })
    for (const partition of [0, 1]) {
      handlers!.message({
        subscribe: {
          subscription: partition,
          partition: {
            topic: 'orders',
            partition,
            offset: 0,
            leaderEpoch: -1,
            maxBytes: 0
          }
        }
      })
    }
    await time.advance(100)
    expect(sent).to.deep.equal(['0: 0', '0: CORRUPT_MESSAGE'])
    for (const partition of [hurt, well]) partition!.leader!.append(batch(0))
    await time.advance(100)
    expect(sent).to.deep.equal(['0: 0', '0: CORRUPT_MESSAGE', '1: 0'])
    handlers!.close(undefined)
    await broker.stop()
  })
})
