// Tests the data directory monitor in virtual time, with missing files and a volume that fills up.

import { expect } from 'chai'

import { DataDirectoryMonitor } from '../../../../../src/lib/observe/data-directory.ts'
import type { DiskSpace } from '../../../../../src/lib/ports.ts'
import { FakeLogger, noMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const GIB = 1024 ** 3

function startMonitor(lost: () => string | undefined, space: () => DiskSpace) {
  const time = new FakeTime()
  const logger = new FakeLogger()
  const gauges = new Map<string, number>()
  const reported: string[] = []
  const directory = new DataDirectoryMonitor({
    dir: '/d',
    disk: { space: () => Promise.resolve(space()) },
    timers: time,
    logger,
    metrics: {
      ...noMetrics,
      gauge: (name, value) => {
        gauges.set(name, Number(value))
      }
    },
    lostFile: () => Promise.resolve(lost()),
    onLost: (path) => {
      reported.push(path)
    }
  })
  void directory.start()
  return { time, logger, gauges, reported, directory }
}

describe('data directory', () => {
  const ampleSpace = () => ({ totalBytes: 100 * GIB, usableBytes: 90 * GIB })

  it('reports a file as lost, once, after it is missing in two consecutive checks', async () => {
    // The first check runs while the node is replacing the file. Later, the file is removed permanently.
    const results = ['/d/1', '/d/2', undefined, '/d/2', '/d/2', '/d/2']
    const { time, reported } = startMonitor(() => results.shift(), ampleSpace)
    await time.advance(3_500)
    expect(reported).to.deep.equal([])
    await time.advance(60_000)
    expect(reported).to.deep.equal(['/d/2'])
    expect(time.pending).to.equal(0)
  })

  it('does not warn while 10 GiB are free, regardless of the volume size', async () => {
    let usableBytes = 10 * GIB
    const { time, logger, directory } = startMonitor(
      () => undefined,
      () => ({ totalBytes: 1_000 * GIB, usableBytes })
    )
    await time.advance(2_000)
    expect(logger.lines).to.deep.equal([])
    usableBytes--
    await time.advance(2_000)
    expect(logger.texts('warn')).to.have.length(1)
    directory.close()
  })

  it('reports volume usage as metrics, and warns when the volume is nearly full', async () => {
    let usableBytes = 50 * GIB
    const { time, logger, gauges, directory } = startMonitor(
      () => undefined,
      () => ({ totalBytes: 100 * GIB, usableBytes })
    )
    await time.advance(10)
    expect([...gauges]).to.deep.equal([
      ['weir_data_dir_total_bytes', 100 * GIB],
      ['weir_data_dir_usable_bytes', 50 * GIB]
    ])
    expect(logger.lines).to.deep.equal([])
    usableBytes = 9 * GIB
    await time.advance(5_000)
    expect(logger.lines).to.have.length(1)
    expect(logger.lines[0]).to.deep.include({
      level: 'warn',
      fields: { dir: '/d', totalBytes: 100 * GIB, usableBytes }
    })
    expect(gauges.get('weir_data_dir_usable_bytes')).to.equal(9 * GIB)
    directory.close()
    expect(time.pending).to.equal(0)
  })
})
