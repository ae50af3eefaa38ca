// Tests how `weir up` detects and reports the progress of a starting node.

import { expect } from 'chai'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { progressSignalsOf, STALL_MS, StartProgress } from '../../../../src/cli/local/start-progress.ts'
import { createLogger } from '../../../../src/lib/observe/logger.ts'
import { scratch } from '../../../support/scratch.ts'

describe('startup progress', () => {
  const dir = scratch('start-progress')

  function watched() {
    const node = { log: '', readBytes: 0 }
    const shown: string[] = []
    const logger = createLogger({
      level: 'info',
      destination: {
        write: (line) => {
          node.log += line
        }
      }
    })
    const progress = new StartProgress({ log: () => node.log, readBytes: () => node.readBytes }, 0, (text) => {
      shown.push(text)
    })
    return { node, shown, logger, progress }
  }

  it('counts newly opened logs as progress, but not a repeated log line', () => {
    const { shown, logger, progress } = watched()
    const stalled = [10, 20, 30, 30].map((opened, round) => {
      logger.info('opening partition logs', { opened, total: 50 })
      logger.info('something else', { opened: 100 + round })
      return progress.isStalled((round + 1) * STALL_MS)
    })
    expect(stalled).to.deep.equal([false, false, false, true])
    expect(shown).to.deep.equal([10, 20, 30].map((opened) => `has opened ${opened} of 50 partition logs`))
  })

  it('counts large reads as progress, but not small ones', () => {
    const { node, shown, progress } = watched()
    node.readBytes = 100 * 1024 * 1024
    expect(progress.isStalled(STALL_MS)).to.equal(false)
    node.readBytes += 500_000
    expect([progress.isStalled(1.5 * STALL_MS), progress.isStalled(2 * STALL_MS)]).to.deep.equal([false, true])
    expect(shown).to.deep.equal(['has read 100 MiB'])
  })

  it('reads only the log lines of the current process, even after log rotation', () => {
    const file = join(dir(), 'log')
    writeFileSync(file, 'earlier\n')
    const signs = progressSignalsOf(process.pid, file, 8)
    appendFileSync(file, 'now\n')
    expect(signs.log()).to.equal('now\n')
    writeFileSync(file, 'anew\n')
    expect(signs.log()).to.equal('anew\n')
  })
})
