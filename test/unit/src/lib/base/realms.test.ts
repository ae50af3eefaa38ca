// Tests that errors and other built-in values are recognized whichever realm created them.

import { expect } from 'chai'
import { runInNewContext } from 'node:vm'

import { isError, isInstance } from '../../../../../src/lib/base/realms.ts'
import { errnoOf } from '../../../../../src/lib/os/disk-error.ts'

const foreign = (expression: string): unknown => runInNewContext(expression)

describe('type tests across realms', () => {
  it('recognizes the errors of another realm, and their subclasses', () => {
    const error = foreign('new (class OutOfRange extends RangeError {})()')
    expect([isError(error), isError(error, RangeError), isError(error, TypeError)]).to.deep.equal([true, true, false])
  })

  it('rejects other values', () => {
    const values = [
      undefined,
      null,
      'Error',
      Error,
      { name: 'Error', message: '' },
      Object.create(null),
      foreign('({})')
    ]
    expect(values.filter((value) => isError(value))).to.deep.equal([])
  })

  it('recognizes other built-in classes', () => {
    expect([isInstance(foreign('new Set()'), Set), isInstance(foreign('new Set()'), Map)]).to.deep.equal([true, false])
  })

  it('reads the code of a system error from another realm', () => {
    expect(errnoOf(foreign("Object.assign(new Error(), { code: 'ENXIO', syscall: 'open' })"))).to.equal('ENXIO')
  })
})
