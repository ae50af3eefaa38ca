// Tests that Weir's error codes match Kafka's published codes. Also tests the conversion between Fault and WeirError.

import { expect } from 'chai'

import {
  err,
  ErrorCode,
  errorName,
  fault,
  isRetriable,
  ok,
  weirError,
  WeirError,
  type ErrorName
} from '../../../../../src/lib/base/error-code.ts'

// Copied from the error table in Kafka's protocol guide. Clients would misinterpret any code that differs.
const PUBLISHED: readonly (readonly [ErrorName, number, boolean])[] = [
  ['UNKNOWN_SERVER_ERROR', -1, false],
  ['NONE', 0, false],
  ['OFFSET_OUT_OF_RANGE', 1, false],
  ['CORRUPT_MESSAGE', 2, true],
  ['UNKNOWN_TOPIC_OR_PARTITION', 3, true],
  ['LEADER_NOT_AVAILABLE', 5, true],
  ['NOT_LEADER_OR_FOLLOWER', 6, true],
  ['REQUEST_TIMED_OUT', 7, true],
  ['MESSAGE_TOO_LARGE', 10, false],
  ['OFFSET_METADATA_TOO_LARGE', 12, false],
  ['NETWORK_EXCEPTION', 13, true],
  ['COORDINATOR_LOAD_IN_PROGRESS', 14, true],
  ['COORDINATOR_NOT_AVAILABLE', 15, true],
  ['NOT_COORDINATOR', 16, true],
  ['NOT_ENOUGH_REPLICAS', 19, true],
  ['NOT_ENOUGH_REPLICAS_AFTER_APPEND', 20, true],
  ['ILLEGAL_GENERATION', 22, false],
  ['INCONSISTENT_GROUP_PROTOCOL', 23, false],
  ['INVALID_GROUP_ID', 24, false],
  ['UNKNOWN_MEMBER_ID', 25, false],
  ['INVALID_SESSION_TIMEOUT', 26, false],
  ['REBALANCE_IN_PROGRESS', 27, false],
  ['INVALID_TIMESTAMP', 32, false],
  ['UNSUPPORTED_VERSION', 35, false],
  ['TOPIC_ALREADY_EXISTS', 36, false],
  ['NOT_CONTROLLER', 41, true],
  ['INVALID_REQUEST', 42, false],
  ['OUT_OF_ORDER_SEQUENCE_NUMBER', 45, false],
  ['DUPLICATE_SEQUENCE_NUMBER', 46, false],
  ['INVALID_PRODUCER_EPOCH', 47, false],
  ['KAFKA_STORAGE_ERROR', 56, true],
  ['NON_EMPTY_GROUP', 68, false],
  ['GROUP_ID_NOT_FOUND', 69, false],
  ['FENCED_LEADER_EPOCH', 74, true],
  ['UNKNOWN_LEADER_EPOCH', 75, true],
  ['STALE_BROKER_EPOCH', 77, false],
  ['MEMBER_ID_REQUIRED', 79, false],
  ['GROUP_MAX_SIZE_REACHED', 81, false],
  ['FENCED_INSTANCE_ID', 82, false],
  ['GROUP_SUBSCRIBED_TO_TOPIC', 86, false],
  ['UNSTABLE_OFFSET_COMMIT', 88, true],
  ['UNKNOWN_TOPIC_ID', 100, true],
  ['INELIGIBLE_REPLICA', 107, false],
  ['FENCED_MEMBER_EPOCH', 110, false],
  ['UNRELEASED_INSTANCE_ID', 111, false],
  ['UNSUPPORTED_ASSIGNOR', 112, false],
  ['STALE_MEMBER_EPOCH', 113, false],
  ['INVALID_REGULAR_EXPRESSION', 128, false]
]

describe('error codes', () => {
  it("match Kafka's", () => {
    for (const [name, code, retriable] of PUBLISHED) {
      expect([ErrorCode[name], errorName(code), isRetriable(code)]).to.deep.equal([code, name, retriable])
    }
  })

  it('are unique and frozen', () => {
    const codes = Object.values(ErrorCode)
    expect(new Set(codes).size).to.equal(codes.length)
    for (const [name, code] of Object.entries(ErrorCode)) expect(errorName(code)).to.equal(name)
    expect(Object.isFrozen(ErrorCode)).to.equal(true)
  })

  it('map to a non-retriable UNKNOWN_SERVER_ERROR when unknown', () => {
    expect([errorName(9999), isRetriable(9999)]).to.deep.equal(['UNKNOWN_SERVER_ERROR', false])
  })
})

describe('Fault', () => {
  it('has a hint only when one is given', () => {
    expect(fault('NOT_CONTROLLER', 'no')).to.deep.equal({ code: 41, message: 'no' })
    expect(fault('NOT_CONTROLLER', 'no', 'ask 2')).to.deep.equal({ code: 41, message: 'no', hint: 'ask 2' })
    expect(err('NOT_CONTROLLER', 'no')).to.deep.equal({ ok: false, fault: { code: 41, message: 'no' } })
    expect(ok(3)).to.deep.equal({ ok: true, value: 3 })
  })

  it('round-trips through WeirError', () => {
    const leader = { id: 2, address: 'h:1', leaderEpoch: 5 }
    const full = { code: 6, message: 'not me', hint: 'refresh', leader }
    const cause = new Error('below')
    const error = new WeirError(full, cause)
    expect(error.fault()).to.deep.equal(full)
    expect(error).to.be.instanceOf(Error)
    expect(error).to.deep.include({ name: 'NOT_LEADER_OR_FOLLOWER', message: 'not me', retriable: true })
    expect(error.cause).to.equal(cause)
    expect(weirError('NONE', 'm').fault()).to.deep.equal({ code: 0, message: 'm' })
    expect(String(error)).to.equal('NOT_LEADER_OR_FOLLOWER: not me')
  })
})
