// Tests the installed packages without their native add-ons.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { installProject } from './project.ts'

describe('an installation without optional packages', () => {
  const newDirectory = scratch('addons')

  it('imports the SDK', async () => {
    const project = await installProject(newDirectory(), ['--omit=optional'])
    const { stdout } = await project.run('node', ['-p', "typeof require('weir').connect"])
    expect(stdout).to.equal('function\n')
  })
})
