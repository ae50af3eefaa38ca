// Tests that one client cannot occupy all of the REST API's request slots.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { RequestSlots } from '../../../../../src/web/registry/server/request-slots.ts'

describe('RequestSlots', () => {
  it('limits each client and their total', () => {
    const slots = new RequestSlots(3, 2)
    const started: string[] = []
    for (const client of 'aaaabc') {
      void slots.run(client, () => {
        started.push(client)
        return new Promise(noop)
      })
    }
    expect(started).to.deep.equal(['a', 'a', 'b'])
  })
})
