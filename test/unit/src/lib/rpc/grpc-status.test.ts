// Tests that errors survive the conversion to and from gRPC statuses.

import { Metadata, status } from '@grpc/grpc-js'
import { expect } from 'chai'

import { ErrorCode, errorName, isRetriable, WeirError, type Fault } from '../../../../../src/lib/base/error-code.ts'
import { NetworkError } from '../../../../../src/lib/ports.ts'
import { statusOf } from '../../../../../src/lib/rpc/status-codec.ts'
import { errorOfStatus, statusOfFault, streamErrorOfStatus } from '../../../../../src/lib/rpc/grpc-status.ts'

const PATH = '/weir.v1.Data/Fetch'

function bare(code: status, details = 'why'): Error {
  return errorOfStatus({ code, details, metadata: new Metadata() }, PATH)
}

function roundTrip(fault: Fault): Fault {
  const error = errorOfStatus(statusOfFault(fault), PATH)
  expect(error).to.be.instanceOf(WeirError)
  return (error as WeirError).fault()
}

describe('gRPC status conversion', () => {
  it('preserves every error code, with a gRPC status other than OK', () => {
    for (const code of Object.values(ErrorCode)) {
      expect(statusOfFault({ code, message: 'm' }).code, errorName(code)).to.not.equal(status.OK)
      expect(roundTrip({ code, message: 'm' })).to.deep.equal({ code, message: 'm' })
    }
  })

  it('gives generic gRPC clients the closest status code', () => {
    const of = (code: number) => statusOfFault({ code, message: 'm' }).code
    expect(of(ErrorCode.INVALID_REQUEST)).to.equal(status.INVALID_ARGUMENT)
    expect(of(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)).to.equal(status.NOT_FOUND)
    expect(of(ErrorCode.TOPIC_ALREADY_EXISTS)).to.equal(status.ALREADY_EXISTS)
    expect(of(ErrorCode.NOT_ENOUGH_REPLICAS)).to.equal(status.UNAVAILABLE)
    expect(of(ErrorCode.INVALID_RECORD_STATE)).to.equal(status.FAILED_PRECONDITION)
    expect(of(ErrorCode.FENCED_STATE_EPOCH)).to.equal(status.FAILED_PRECONDITION)
    expect(of(ErrorCode.UNKNOWN_SERVER_ERROR)).to.equal(status.INTERNAL)
  })

  it('maps retriable errors to a gRPC status that clients retry', () => {
    // An immediate retry cannot help with these errors. The client must contact another node or change the request.
    const elsewhere = [status.NOT_FOUND, status.FAILED_PRECONDITION, status.INVALID_ARGUMENT]
    for (const code of Object.values(ErrorCode).filter(isRetriable)) {
      expect([status.UNAVAILABLE, status.DEADLINE_EXCEEDED, ...elsewhere], errorName(code)).to.include(
        statusOfFault({ code, message: 'm' }).code
      )
      expect(statusOf({ code, message: 'm' }).retriable).to.equal(true)
    }
    expect(statusOf({ code: ErrorCode.INVALID_REQUEST, message: 'm' }).retriable).to.equal(false)
  })

  it('preserves all fields of an error', () => {
    const fault = {
      code: ErrorCode.NOT_LEADER_OR_FOLLOWER,
      message: 'a "quoted"\n\tü 📚\u007f',
      hint: 'ask the leader',
      leader: { id: 2, address: 'b2:9092', leaderEpoch: 7 }
    }
    expect(roundTrip(fault)).to.deep.equal(fault)
  })

  it('keeps the trailer in printable ASCII for any message', () => {
    const { metadata } = statusOfFault({ code: 42, message: 'ü📚\0\u001f\u007f\u2028' })
    expect(metadata.get('weir-error')[0]).to.match(/^[ -~]+$/)
  })

  it('handles invalid UTF-16 and very long messages', () => {
    expect(roundTrip({ code: 42, message: 'half \ud83d' }).message).to.equal('half \ufffd')
    const { details } = statusOfFault({ code: 42, message: `${'x'.repeat(999)}📚${'y'.repeat(100_000)}` })
    expect(details.length).to.be.lessThan(1_010)
    expect(() => encodeURI(details)).to.not.throw()
  })

  it('converts a transport failure to the matching NetworkError', () => {
    const kinds = new Map([
      [status.UNAVAILABLE, 'UNAVAILABLE'],
      [status.DEADLINE_EXCEEDED, 'TIMEOUT'],
      [status.ABORTED, 'CANCELLED'],
      [status.RESOURCE_EXHAUSTED, 'OVERSIZE'],
      [status.INTERNAL, 'UNAVAILABLE'],
      [status.CANCELLED, 'UNAVAILABLE']
    ])
    for (const [code, kind] of kinds) {
      expect(bare(code)).to.be.instanceOf(NetworkError).with.property('code', kind)
      expect(bare(code).message).to.contain(PATH).and.to.contain('why')
    }
    expect(bare(status.RESOURCE_EXHAUSTED).message).to.contain('max.request.bytes')
  })

  it('converts an unknown method or an invalid request to a WeirError', () => {
    expect(bare(status.UNIMPLEMENTED)).to.be.instanceOf(WeirError).with.property('name', 'UNSUPPORTED_VERSION')
    expect(bare(status.INVALID_ARGUMENT)).to.be.instanceOf(WeirError).with.property('name', 'INVALID_REQUEST')
  })

  it('ignores a trailer that is not from a Weir server', () => {
    for (const trailer of ['', 'x', 'null', '7', '{}', '{"code":"6","message":"m"}', '{"code":6}']) {
      const metadata = new Metadata()
      metadata.set('weir-error', trailer)
      const error = errorOfStatus({ code: status.UNAVAILABLE, details: '', metadata }, PATH)
      expect(error, trailer).to.be.instanceOf(NetworkError)
    }
    const metadata = new Metadata()
    metadata.set('weir-error', '{"code":6,"message":"m","hint":1,"leader":{"id":"1"}}')
    const error = errorOfStatus({ code: status.UNAVAILABLE, details: '', metadata }, PATH)
    expect((error as WeirError).fault()).to.deep.equal({ code: 6, message: 'm' })
  })

  it("closes a rejected stream with a NetworkError caused by the server's error", () => {
    const error = streamErrorOfStatus(statusOfFault({ code: ErrorCode.INVALID_REQUEST, message: 'bad' }), PATH)
    expect(error).to.be.instanceOf(NetworkError).with.property('code', 'UNAVAILABLE')
    expect(error.cause).to.be.instanceOf(WeirError).with.property('name', 'INVALID_REQUEST')
    expect(error.message).to.contain('INVALID_REQUEST: bad')
  })
})
