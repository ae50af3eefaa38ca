// Lines of a release against lines of a later one: what may differ and what may not.

import { expect } from 'chai'

import { brokenPromises } from './broken-promises.ts'

const THEN = [
  'weir topic create = command',
  'weir topic create --partitions = with a value, default 1',
  'weir topic create argument 1 = required',
  'broker fetch.max.wait.ms = int; in ms; default "5"; range 0 to 600',
  'topic setting retention.ms = long, default "5"',
  'topic flush.mode = enum; range sync, replicated',
  'weir topic list = exit 0',
  '  topics[].name = string'
]

function changed(from: string, to: string): string[] {
  return brokenPromises(
    THEN,
    THEN.map((line) => line.replace(from, to)).filter((line) => line !== '')
  )
}

describe('broken promises', () => {
  it('lets things come and ranges grow', () => {
    expect(
      brokenPromises(THEN, [
        ...THEN,
        'weir topic create --fast = a switch',
        'weir acl = command',
        'weir acl argument 1 = required',
        '  topics[].owner = string'
      ])
    ).to.deep.equal([])
    expect(changed('0 to 600', '0 to 2^53-1')).to.deep.equal([])
    expect(changed('sync, replicated', 'replicated, never, sync')).to.deep.equal([])
    expect(changed('1 = required', '1 = required, and more')).to.deep.equal([])
    expect(changed('= long,', '= long in ms,')).to.deep.equal([])
    expect(changed('= long, default "5"', '= long in ms, default "6"')).to.have.length(1)
  })

  it('lets a required option become optional, but not the reverse', () => {
    const required = ['weir broker --config = with a value, required']
    const optional = ['weir broker --config = with a value']
    expect(brokenPromises(required, optional)).to.deep.equal([])
    expect(brokenPromises(optional, required)).to.have.length(1)
  })

  it('names what is gone, changed, or newly required', () => {
    expect(changed(THEN[1]!, '')).to.deep.equal([
      'weir topic create --partitions is gone (it was: with a value, default 1)'
    ])
    expect(changed('topics[].name', 'topics[].title')).to.deep.equal([
      '`weir topic list`: topics[].name is gone (it was: string)'
    ])
    expect(changed('default 1', 'default 2')).to.deep.equal([
      'weir topic create --partitions has changed: with a value, default 1, and now with a value, default 2'
    ])
    expect(changed('0 to 600', '1 to 600')).to.have.length(1)
    expect(changed('sync, replicated', 'sync')).to.have.length(1)
    expect(brokenPromises(THEN, [...THEN, 'weir topic create argument 2 = required'])).to.deep.equal([
      'weir topic create argument 2 is required, and programs written before do not give it'
    ])
    const settings = ['broker a = enum; default "x"', 'broker setting a = x']
    expect(
      brokenPromises(settings, [
        ...settings,
        'broker b = enum; default "required"; range off, required',
        'broker setting b = required'
      ])
    ).to.deep.equal([])
    expect(brokenPromises(settings, [...settings, 'broker c = text; required'])).to.have.length(1)
  })
})
