// Tests building and parsing the names of log files and partition directories in Kafka's format.

import { expect } from 'chai'

import {
  suffixedDirName,
  isLeftover,
  offsetFileName,
  parseOffsetFileName,
  parsePartitionDir,
  partitionDirName
} from '../../../../../src/lib/storage/file-names.ts'

const ID = '0123456789abcdef0123456789abcdef'

describe('file-names', () => {
  it('pads offsets to twenty digits, so that names sort in offset order', () => {
    expect(offsetFileName(42, '.log')).to.equal('00000000000000000042.log')
    expect(offsetFileName(Number.MAX_SAFE_INTEGER, '.timeindex')).to.equal('00009007199254740991.timeindex')
  })

  it('parses every kind of file name', () => {
    for (const suffix of ['.log', '.index', '.timeindex', '.txnindex', '.snapshot'] as const) {
      expect(parseOffsetFileName(offsetFileName(7, suffix))).to.deep.equal({ offset: 7, suffix })
    }
  })

  it('returns undefined for other file names', () => {
    for (const name of [
      '42.log',
      '00000000000000000042.log.deleted',
      '00000000000000000042',
      'partition.metadata',
      '00000000000000000042.txt',
      '0000000000000000042a.log',
      '99999999999999999999.log',
      'x00000000000000000042.log'
    ]) {
      expect(parseOffsetFileName(name), name).to.equal(undefined)
    }
  })

  it('recognizes the files left by a crash', () => {
    expect(['a.log.deleted', 'a.log.cleaned', 'b.tmp'].every(isLeftover)).to.equal(true)
    expect(['a.log', 'a.deleted.log', 'tmp'].some(isLeftover)).to.equal(false)
  })

  it('parses partition directory names whose topics contain dashes and dots', () => {
    for (const topic of ['orders', 'orders-eu', 'a-1', '-', 'x.y-z_0', `t.${ID}-deleted`]) {
      expect(parsePartitionDir(partitionDirName(topic, 12)), topic).to.deep.equal({
        topic,
        partition: 12,
        suffix: undefined
      })
      for (const suffix of ['delete', 'stray'] as const) {
        expect(parsePartitionDir(suffixedDirName(topic, 3, ID, suffix)), topic).to.deep.equal({
          topic,
          partition: 3,
          suffix
        })
      }
    }
  })

  it('keeps a name with a suffix within 255 bytes', () => {
    const name = suffixedDirName('t'.repeat(249), 2147483647, ID, 'delete')
    expect(name).to.have.length(255)
    expect(parsePartitionDir(name)).to.include({ partition: 2147483647, suffix: 'delete' })
  })

  it('returns undefined for other directory names', () => {
    for (const name of [
      'lost+found',
      'orders',
      'orders-',
      '-1',
      'orders-01',
      'orders-x',
      'orders-2147483648',
      'orders-1.deadbeef-delete',
      'a b-1',
      'orders--1.x'
    ]) {
      expect(parsePartitionDir(name), name).to.equal(undefined)
    }
  })
})
