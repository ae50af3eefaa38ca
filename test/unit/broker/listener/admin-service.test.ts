// Tests what the broker's gRPC Admin service does when a request that it gave an id is rejected.

import { expect } from 'chai'

import type { AdminCalls } from '../../../../broker/cluster/admin-calls.ts'
import { adminService } from '../../../../broker/listener/grpc/admin-service.ts'
import { fault, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { checkCommandBytes, COMMAND_BYTES_MAX } from '../../../../src/lib/metadata/item-limit.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const TOO_LARGE = checkCommandBytes(COMMAND_BYTES_MAX + 1)!

/** Sends a request through a broker whose controller rejects every request that has an id. */
async function deleteAcls(requestId: string, rejection: Fault) {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  const calls: Partial<AdminCalls> = {
    deleteAcls: (request) =>
      request.requestId === '' ? Promise.resolve({ filters: [] }) : Promise.reject(new WeirError(rejection))
  }
  await network.node('broker').listen('broker:1', adminService(calls as AdminCalls, seededRandom(1)))
  const broker = network.node('client').dial('broker:1')
  return time.result(broker.call(methods.admin.deleteAcls, { filters: [], requestId }, 5_000))
}

describe("a broker's Admin service", () => {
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
