// Tests that every event loop iteration spent on a request is charged to the client's request_percentage quota.

import { expect } from 'chai'

import { Dispatch, type ConnectionContext, type ResponseFrame } from '../../../../../broker/listener/kafka/dispatch.ts'
import { joinParts } from '../../../../support/bytes.ts'
import { pacedHandler } from '../../../../../broker/listener/kafka/paced-handler.ts'
import { Quotas } from '../../../../../src/lib/access/quotas.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { readResponse, writeRequest } from '../../../../../src/lib/kafka/api.ts'
import { deleteGroups } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { quotaKey } from '../../../../../src/lib/metadata/quota.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('the request time of a Kafka client', () => {
  /**
   * Returns the throttle time of one request under a quota of 500 ms per second. The handler yields once, then spends a
   * total of `totalMs` processing the request's items.
   */
  async function throttleTimeAfter(items: number, totalMs: number): Promise<number> {
    const time = new FakeTime()
    const limits = new Map([[quotaKey({ user: null }), new Map([['request_percentage', '50']])]])
    // Use the real setImmediate, because FakeTime does not run promise callbacks between immediates as Node.js does.
    const timers = {
      after: time.after.bind(time),
      cancel: noop,
      soon: (run: () => void) => {
        setImmediate(run)
      }
    }
    const dispatch = new Dispatch(
      [
        pacedHandler(deleteGroups, async ({ groupsNames }, _call, mapPaced) => {
          await Promise.resolve()
          await mapPaced(groupsNames, () => {
            time.advanceWithoutTimers(totalMs / items)
          })
          return { results: [] }
        })
      ],
      { onInternalError: failOnInternalError, clock: time, timers, quotas: new Quotas(time, () => limits) }
    )
    const client = {
      principal: ANONYMOUS,
      throttle: noop,
      countBatches: noop,
      suspendPipelining: noop
    } as Partial<ConnectionContext> as ConnectionContext
    const frame = Buffer.concat(
      writeRequest(
        deleteGroups,
        { version: 2, correlationId: 1, clientId: null },
        {
          groupsNames: new Array<string>(items).fill('g')
        }
      )
    )
    const { parts } = (await dispatch.serve(frame.subarray(4), client)) as ResponseFrame
    return readResponse(deleteGroups, 2, joinParts(parts).subarray(4)).response.throttleTimeMs
  }

  for (const items of [10, 3_000, 20_000]) {
    it(`includes all work on a request of ${items} items`, async () => {
      expect(await throttleTimeAfter(items, 400)).to.equal(0)
      expect(await throttleTimeAfter(items, 1_800)).to.be.above(0)
    })
  }
})
