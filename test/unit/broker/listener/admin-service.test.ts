// Tests how the broker's gRPC Admin service forwards a request that it has given an id.

import { expect } from 'chai'

import type { AdminCalls } from '../../../../broker/cluster/admin-calls.ts'
import { adminService } from '../../../../broker/listener/grpc/admin-service.ts'
import { fault, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { checkCommandBytes, COMMAND_BYTES_MAX } from '../../../../src/lib/metadata/item-limit.ts'
import type { Method } from '../../../../src/lib/ports.ts'
import { STEP_BYTES } from '../../../../src/lib/rpc/codec.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const TOO_LARGE = checkCommandBytes(COMMAND_BYTES_MAX + 1)!

async function callBroker<Req, Res>(calls: Partial<AdminCalls>, method: Method<Req, Res>, request: Req) {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  await network.node('broker').listen('broker:1', adminService(calls as AdminCalls, seededRandom(1)))
  return time.result(network.node('client').dial('broker:1').call(method, request, 5_000))
}

/** Sends a request through a broker whose controller rejects every request that has an id. */
function deleteAcls(requestId: string, rejection: Fault) {
  const calls: Partial<AdminCalls> = {
    deleteAcls: (request) =>
      request.requestId === '' ? Promise.resolve({ filters: [] }) : Promise.reject(new WeirError(rejection))
  }
  return callBroker(calls, methods.admin.deleteAcls, { filters: [], requestId })
}

describe("a broker's Admin service", () => {
  it('adds its id to the original bytes of a large request, because encoding it would block the event loop', async () => {
    const method = methods.admin.deleteTopics
    const request = { names: ['t'.repeat(STEP_BYTES)], purge: false, requestId: '' }
    // Encoding the request again would drop this unknown field.
    const sent = Buffer.concat([method.encodeRequest(request), Uint8Array.of(0xf8, 0x7f, 1)])
    let forwarded = Buffer.alloc(0)
    const deleteTopics: AdminCalls['deleteTopics'] = (received) => {
      forwarded = Buffer.from(method.encodeRequest(received))
      return Promise.resolve({ topics: [] })
    }
    await callBroker({ deleteTopics }, { ...method, encodeRequest: () => sent }, request)
    expect(sent.equals(forwarded.subarray(0, sent.length))).to.equal(true)
    expect(method.decodeRequest(forwarded)).to.deep.include({ names: request.names, requestId: seededRandom(1).id() })
  })

  it('sends a change without the id that it chose, if the stored response would not fit', async () => {
    expect(await deleteAcls('', TOO_LARGE)).to.deep.equal({ filters: [] })
  })

  it("never drops a client's own id", async () => {
    expect(await failureOf(deleteAcls('chosen', TOO_LARGE))).to.include({ message: TOO_LARGE.message })
  })

  it('does not repeat a change that was rejected for another reason', async () => {
    const invalid = fault('INVALID_REQUEST', 'invalid filter')
    expect(await failureOf(deleteAcls('', invalid))).to.include({ message: invalid.message })
  })
})
