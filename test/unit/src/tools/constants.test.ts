// Tests that the package's chunks declare constants where their sources do.

import { expect } from 'chai'
import { readdirSync, readFileSync } from 'node:fs'

import { restoreConstants } from '../../../../src/tools/bundle/constants.ts'
import { repoPath } from '../../../support/paths.ts'

describe('restoreConstants', () => {
  it('keeps a variable that is reassigned in any way', async () => {
    const names = ['fixed', 'assigned', 'counted', 'destructured', 'looped']
    const module = `${names.map((name) => `var ${name} = 0;`).join('\n')}
      export function change(fixed) { fixed = 1; assigned = 1; counted++; [destructured] = [1]; for (looped of [1]); }`
    const compiled = await restoreConstants(module)
    expect(names.filter((name) => compiled.includes(`const ${name}=`))).to.deep.equal(['fixed'])
  })

  it('is applied to the package', () => {
    const chunks = readdirSync(repoPath('dist/module')).filter((name) => name.endsWith('.js'))
    const code = chunks.map((name) => readFileSync(repoPath('dist/module', name), 'utf8')).join('')
    expect(code.match(/\b(const|var)\sWeirProducer=/g)).to.deep.equal(['const WeirProducer='])
  })
})
