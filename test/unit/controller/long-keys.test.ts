// Tests that the controller keeps long request strings out of plain maps, where they would take quadratic time.

import { mock } from 'node:test'

import { expect } from 'chai'

import { deleteAcls } from '../../../controller/state/acl-commands.ts'
import { EMPTY_IMAGE } from '../../../src/lib/metadata/image.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { ControllerFixture } from './controller-fixture.ts'

const LONG = 'a'.repeat(16_500)

async function countLongKeys(run: () => unknown): Promise<number> {
  const spy = mock.method(Map.prototype, 'set').mock
  try {
    await run()
    return spy.calls.filter(({ arguments: [key] }) => key === LONG).length
  } finally {
    mock.reset()
  }
}

describe('a long string is not used as a map key', () => {
  it('in ACL filters', async () => {
    const filters = [{ resourceName: LONG, principal: LONG }]
    expect(await countLongKeys(() => deleteAcls(EMPTY_IMAGE, { kind: 'deleteAcls', filters }))).to.equal(0)
  })

  it('in log reports', async () => {
    const fixture = await new ControllerFixture(1).start()
    const { epoch: brokerEpoch } = await fixture.registered(1)
    const logEnds = [{ topicId: LONG, partition: 0, leaderEpoch: 0, lastEpoch: 0, endOffset: 0 }]
    const count = await countLongKeys(() =>
      fixture.call(methods.brokerLink.reportLogEnds, { brokerId: 1, brokerEpoch, logEnds })
    )
    await fixture.stop()
    expect(count).to.equal(0)
  })
})
