// Tests assertions, including the lazy construction of their messages.

import { expect } from 'chai'

import { assert, AssertionError, unreachable } from '../../../../../src/lib/base/assert.ts'

describe('assert', () => {
  it('throws AssertionError with its message when the condition does not hold', () => {
    assert(true, 'unused')
    expect(() => {
      assert(Math.min(1, 2) > 1, 'one above two')
    }).to.throw(AssertionError, 'one above two')
    expect(() => {
      assert(undefined, () => 'made late')
    }).to.throw(AssertionError, 'made late')
  })

  it('does not build the message when the condition holds', () => {
    assert(true, () => {
      throw new Error('was built')
    })
  })

  it('includes the value in the error from `unreachable`', () => {
    expect(() => unreachable('x' as never)).to.throw(AssertionError, 'unreachable: x')
  })
})
