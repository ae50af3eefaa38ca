// Tests the installed packages under `node:test`, whose mock timers also replace the functions of `node:timers`.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { installProject, Project, tarballOf } from './project.ts'
import { fakeTimersFiles, guideFiles, inFolder, NODE_TEST, parallelFiles } from './runner-cases.ts'

describe('node:test', () => {
  const newDirectory = scratch('node-test')
  let project: Project

  before(async () => {
    project = await installProject(newDirectory(), [await tarballOf('weir-client')])
  })

  async function passes(folder: string, files: Record<string, string>, args: readonly string[]): Promise<void> {
    project.write(inFolder(folder, files))
    const { stdout } = await new Project(project.path(folder)).run('node', args)
    const count = Object.keys(files).filter((name) => name.includes('.test.')).length
    expect(stdout).to.include(` pass ${count}\n`)
  }

  const FLAGS = ['--test', '--test-concurrency=4', '--test-timeout=60000']

  it('runs the examples of the guide', () =>
    passes('guide', guideFiles('One cluster for all files', '`node:test`'), ['run-tests.mjs']))

  it('ignores mock timers', () => passes('fakes', fakeTimersFiles(NODE_TEST, 'mjs'), FLAGS))

  it('runs files with their own clusters @slow', () => passes('parallel', parallelFiles(NODE_TEST, 'mjs', 3), FLAGS))
})
