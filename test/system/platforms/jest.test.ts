// Tests the installed packages under Jest, which runs each file in a sandbox with its own globals.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { installProject, Project, tarballOf } from './project.ts'
import {
  fakeTimersFile,
  fakeTimersFiles,
  guideFiles,
  inFolder,
  JEST,
  jsdomFile,
  parallelFiles,
  ROUND_TRIP,
  SMALL_CLUSTER
} from './runner-cases.ts'

const HEADER = `${JEST.header}
  const { startCluster } = require('weir/testing')
  ${ROUND_TRIP}`
/** Jest runs a single file in its main process. */
const SECOND_FILE = { 'second.test.cjs': "test('makes Jest use workers', () => {})" }

describe('Jest', () => {
  const newDirectory = scratch('jest')
  let project: Project
  let runs = 0

  before(async () => {
    const packages = [await tarballOf('weir-client'), 'jest@30', 'jest-environment-jsdom@30']
    project = await installProject(newDirectory(), packages)
  })

  /** Resolves with Jest's report. Jest is not forced to exit, and says so if it has to kill a worker. */
  async function jest(files: Readonly<Record<string, string>>, ...flags: readonly string[]): Promise<string> {
    const folder = `run-${++runs}`
    project.write(inFolder(folder, { 'jest.config.cjs': 'module.exports = { testTimeout: 60_000 }', ...files }))
    const args = [project.path('node_modules/jest/bin/jest.js'), `--cacheDirectory=${project.path(folder, '.cache')}`]
    const { stderr } = await new Project(project.path(folder)).run('node', [...args, ...flags])
    const count = Object.keys(files).filter((name) => name.includes('.test.')).length
    expect(stderr).to.include(`Test Suites: ${count} passed, ${count} total`)
    expect(stderr).to.not.match(/failed to exit gracefully|did not exit|open handle/)
    return stderr
  }

  it('resumes a cluster in a directory, and logs from a worker', async () => {
    const source = `${HEADER}
      test('resumes', async () => {
        for (const offset of [0, 1]) {
          const cluster = await startCluster({ ${SMALL_CLUSTER}, directory: __dirname + '/data', logLevel: 'info' })
          const weir = await cluster.connect()
          expect(await weir.producer().send({ topic: 't', value: 'v' })).toMatchObject({ offset })
          await cluster.close()
        }
      })`
    expect(await jest({ 'directory.test.cjs': source, ...SECOND_FILE }, '--maxWorkers=2')).to.include('"level"')
  })

  it("rejects with the test's own error classes, and stops every node after a failed start", async () => {
    const source = `${HEADER}
      const { WeirError } = require('weir')
      test('has the classes', async () => {
        const invalid = await startCluster({ brokerConfig: { 'no.such.key': '1' } }).catch((error) => error)
        expect(invalid).toBeInstanceOf(Error)
        expect(invalid.name).toBe('ConfigError')
        const cluster = await startCluster({ ${SMALL_CLUSTER}, directory: __dirname + '/data' })
        const refusal = await cluster.broker(1).powerLoss().catch((error) => error)
        await cluster.close()
        expect(refusal.constructor).toBe(WeirError)
        expect(refusal).toBeInstanceOf(Error)
        expect(cluster.bootstrap).toStrictEqual([cluster.broker(1).address])
      })`
    await jest({ 'classes.test.cjs': source })
  })

  it('reminds of an idle cluster in a worker, and keeps it running @slow', async () => {
    const source = `${HEADER}
      test('idles', async () => {
        const cluster = await startCluster({ ${SMALL_CLUSTER} })
        await new Promise((resolve) => setTimeout(resolve, 25_000))
        await roundTrip(await cluster.connect())
        await cluster.close()
      })`
    const report = await jest({ 'idle.test.cjs': source, ...SECOND_FILE }, '--maxWorkers=2')
    expect(report).to.match(/a test cluster is idle.*idle\.test\.cjs/)
  })

  it('ignores fake timers', () => jest(fakeTimersFiles(JEST, 'cjs'), '--maxWorkers=4'))

  it('ignores fake timers in jsdom @slow', () =>
    jest({ 'fakes.test.cjs': fakeTimersFile(JEST, 'before', 'weir') }, '--env=jsdom'))

  it('works in jsdom', () => jest({ 'jsdom.test.cjs': jsdomFile(JEST, '@jest-environment') }))

  it('runs the examples of the guide', () =>
    jest(guideFiles('A cluster for each file', 'One cluster for all files', 'Jest'), '--maxWorkers=2'))

  it('runs files with their own clusters in parallel', () => jest(parallelFiles(JEST, 'cjs', 4), '--maxWorkers=2'))

  it('leaves no handle that Jest detects @slow', () => jest(parallelFiles(JEST, 'cjs', 3), '--detectOpenHandles'))

  for (let round = 1; round <= Number(process.env['REPEAT'] ?? 10); round++) {
    it(`runs twenty files in parallel, round ${round} @slow`, () =>
      jest(parallelFiles(JEST, 'cjs', 20), '--maxWorkers=4'))
  }
})
