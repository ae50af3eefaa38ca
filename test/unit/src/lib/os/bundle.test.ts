// Tests that a bundle's code cache is used only if it is intact and matches the script.

import { expect } from 'chai'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { loadBundle } from '../../../../../src/lib/os/bundle.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('bundle', () => {
  const newDir = scratch('bundle')
  let dir = ''
  const write = (value: number) => {
    writeFileSync(join(dir, 'one.js'), `module.exports = ${value}`)
  }
  const load = () => loadBundle(pathToFileURL(join(dir, 'one.js')))
  let cache = ''
  beforeEach(async () => {
    dir = newDir()
    write(1)
    await load().saveCache()
    cache = join(dir, readdirSync(dir).find((name) => name.endsWith('.cache'))!)
  })

  it('uses the cache, but not the cache of a different script with the same length', () => {
    expect(load()).to.include({ exports: 1, isCached: true })
    write(2)
    expect(load()).to.include({ exports: 2, isCached: false })
  })

  it('ignores a corrupt cache', () => {
    const bytes = readFileSync(cache)
    bytes[bytes.length - 20]! ^= 1
    writeFileSync(cache, bytes)
    expect(load()).to.include({ exports: 1, isCached: false })
  })

  it('runs when the cache is neither readable nor writable, and leaves no temporary file', async () => {
    rmSync(cache)
    mkdirSync(cache)
    const bundle = load()
    await bundle.saveCache()
    expect(bundle).to.include({ exports: 1, isCached: false })
    expect(readdirSync(dir)).to.have.length(2)
  })
})
