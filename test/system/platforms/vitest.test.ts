// Tests the installed packages in each of Vitest's pools.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { installProject, Project, tarballOf } from './project.ts'
import { fakeTimersFiles, guideFiles, inFolder, jsdomFile, parallelFiles, VITEST } from './runner-cases.ts'

const CONFIG = { 'vitest.config.mjs': 'export default { test: { testTimeout: 60_000, maxWorkers: 4 } }' }

describe('Vitest', () => {
  const newDirectory = scratch('vitest')
  let project: Project
  let runs = 0

  before(async () => {
    project = await installProject(newDirectory(), [await tarballOf('weir-client'), 'vitest@5', 'jsdom@31'])
  })

  async function vitest(files: Readonly<Record<string, string>>, ...flags: readonly string[]): Promise<void> {
    const folder = `run-${++runs}`
    project.write(inFolder(folder, { ...CONFIG, ...files }))
    const args = [project.path('node_modules/vitest/vitest.mjs'), 'run', ...flags]
    const { stdout, stderr } = await new Project(project.path(folder)).run('node', args, { env: { NO_COLOR: '1' } })
    const count = Object.keys(files).filter((name) => name.includes('.test.')).length
    expect(stdout).to.include(`Test Files  ${count} passed (${count})`)
    expect(stdout + stderr).to.not.match(/close timed out|Timeout terminating|Failed to terminate/)
  }

  it('runs the examples of the guide', () => vitest(guideFiles('One cluster for all files', 'Vitest')))

  for (const pool of ['forks', 'threads', 'vmForks', 'vmThreads']) {
    const tag = pool === 'forks' ? '' : ' @slow'
    const flag = `--pool=${pool}`

    it(`ignores fake timers in ${pool}${tag}`, () => vitest(fakeTimersFiles(VITEST, 'mjs'), flag))

    it(`works in jsdom in ${pool} @slow`, () =>
      vitest({ 'jsdom.test.mjs': jsdomFile(VITEST, '@vitest-environment') }, flag))

    it(`runs files with their own clusters in ${pool}${pool === 'threads' ? '' : ' @slow'}`, () =>
      vitest(parallelFiles(VITEST, 'mjs', 3), flag))
  }
})
