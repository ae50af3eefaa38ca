// Tests the format, levels and bound fields of log lines.

import { expect } from 'chai'

import { createLogger, type LogLevel } from '../../../../../src/lib/observe/logger.ts'

function capture(level: LogLevel, name?: string) {
  const lines: string[] = []
  const destination = {
    write: (line: string) => {
      lines.push(line)
    }
  }
  const logger = createLogger({ level, destination, ...(name === undefined ? {} : { name }) })
  return { logger, lines, parsed: () => lines.map((line) => JSON.parse(line) as Record<string, unknown>) }
}

describe('createLogger', () => {
  it('writes one JSON object per line, with level, time, name, fields and message', () => {
    const { logger, lines, parsed } = capture('info', 'broker')
    logger.info('partition is online', { topic: 'a\nb', partition: 3, leader: null, fenced: false, epoch: undefined })
    expect(lines).to.have.lengthOf(1)
    expect(lines[0]).to.match(/^\{[^\n]*\}\n$/)
    const { time, ...rest } = parsed()[0]!
    expect(rest).to.deep.equal({
      level: 'info',
      name: 'broker',
      msg: 'partition is online',
      topic: 'a\nb',
      partition: 3,
      leader: null,
      fenced: false
    })
    expect(time).to.match(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[.]\d{3}Z$/)
  })

  it('changes the level of a logger and of its existing children', () => {
    const { logger, parsed } = capture('info')
    const child = logger.with({ id: 1 })
    const sibling = logger.with({ id: 2 })
    sibling.debug('hidden')
    child.setLevel!('debug')
    sibling.debug('shown')
    child.setLevel!('error')
    logger.warn('hidden')
    expect(parsed().map(({ msg }) => msg)).to.deep.equal(['shown'])
  })

  it('writes only lines at or above the configured level', () => {
    const expected: Readonly<Record<LogLevel, string[]>> = {
      debug: ['debug', 'info', 'warn', 'error'],
      info: ['info', 'warn', 'error'],
      warn: ['warn', 'error'],
      error: ['error'],
      silent: []
    }
    for (const [level, written] of Object.entries(expected)) {
      const { logger, parsed } = capture(level as LogLevel)
      logger.debug('d')
      logger.info('i')
      logger.warn('w')
      logger.error('e')
      expect(
        parsed().map((line) => line['level']),
        level
      ).to.deep.equal(written)
    }
  })

  it('binds fields in nested child loggers without affecting the parent', () => {
    const { logger, parsed } = capture('info')
    const partition = logger.with({ topic: 't' }).with({ partition: 1 })
    partition.warn('slow', { tookMs: 5 })
    logger.warn('slow')
    const [bound, plain] = parsed()
    expect(bound).to.include({ topic: 't', partition: 1, tookMs: 5, msg: 'slow' })
    expect(plain).to.have.all.keys('level', 'time', 'msg')
  })
})
