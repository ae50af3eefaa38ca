// Tests the limit on the number of elements in a gRPC request.

import { expect } from 'chai'

import { methods } from '../../../../../src/lib/rpc/protos.ts'

const LIMIT = 500_000
const TOO_MANY = /more than 500000 elements/

function repeated(count: number, ...bytes: number[]): Buffer {
  return Buffer.alloc(count * bytes.length, Buffer.from(bytes))
}

describe('the elements of a gRPC request', () => {
  it('are accepted up to the limit', () => {
    expect(methods.data.getMetadata.decodeRequest(repeated(LIMIT, 0x0a, 0)).topics).to.have.length(LIMIT)
  })

  it('are limited for strings, messages, unknown fields and overwritten fields', () => {
    expect(() => methods.data.getMetadata.decodeRequest(repeated(LIMIT + 1, 0x0a, 0))).to.throw(RangeError, TOO_MANY)
    for (const field of [0x1a, 0x7a, 0x08]) {
      expect(() => methods.data.produce.decodeRequest(repeated(LIMIT + 2, field, 0))).to.throw(RangeError, TOO_MANY)
    }
  })

  it('are counted in nested messages and packed numbers', () => {
    const { movePartitions } = methods.admin
    const move = { topic: 't', partition: 0, replicas: Array.from({ length: LIMIT / 2 }, () => 300) }
    const decode = (count: number) =>
      movePartitions.decodeRequest(
        movePartitions.encodeRequest({ partitions: Array.from({ length: count }, () => move), requestId: '' })
      )
    expect(decode(1).partitions).to.have.length(1)
    expect(() => decode(2)).to.throw(RangeError, TOO_MANY)
  })

  it('are counted in packed lists of 64-bit numbers, which are decoded in steps', () => {
    const { cutBackup } = methods.replica
    const encode = (count: number) => cutBackup.encodeRequest({ fromOffsets: new Array(count).fill(1) } as never)
    expect(cutBackup.inSteps!.decodeRequest(encode(LIMIT - 1))!.next().done).to.equal(false)
    expect(() => cutBackup.decodeRequest(encode(LIMIT + 1))).to.throw(RangeError, TOO_MANY)
  })

  it('are not limited in responses', () => {
    const topics = Array.from({ length: LIMIT + 1 }, () => ({}))
    const { listTopics } = methods.admin
    expect(listTopics.decodeResponse(listTopics.encodeResponse({ topics } as never)).topics).to.have.length(LIMIT + 1)
  })
})
