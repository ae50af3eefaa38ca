// Tests that the files that commands write never replace a symbolic link or a pipe.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'

import { readContexts, writeContexts } from '../../../../../src/lib/os/contexts.ts'
import { writeOutputFile } from '../../../../../src/lib/os/output-file.ts'
import { repoPath, sourceFiles } from '../../../../support/paths.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('output files', () => {
  const newDir = scratch('output-file')
  let dir: string
  const path = (name: string) => join(dir, name)
  beforeEach(() => {
    dir = newDir()
  })

  for (const ifExists of ['replace', 'overwrite'] as const) {
    const write = (name: string, text: string) => writeOutputFile(path(name), text, { ifExists, isSecret: true })

    it(`${ifExists}: follows a chain of links, whether or not the target exists`, () => {
      fs.mkdirSync(path('a/b'), { recursive: true })
      fs.symlinkSync('a/b', path('dir'))
      fs.symlinkSync('../target', path('a/b/second'))
      fs.symlinkSync(path('dir/second'), path('first'))
      for (const text of ['created', 'again']) {
        write('first', text)
        expect(fs.readFileSync(path('a/target'), 'utf8')).to.equal(text)
        expect(fs.statSync(path('a/target')).mode & 0o777).to.equal(0o600)
      }
      expect(fs.readdirSync(path('a'))).to.have.members(['b', 'target'])
    })

    it(`${ifExists}: writes into a pipe`, () => {
      execFileSync('mkfifo', [path('pipe')])
      fs.symlinkSync('pipe', path('link'))
      const reader = fs.openSync(path('pipe'), fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)
      write('pipe', 'a')
      write('link', 'b')
      expect(fs.readFileSync(reader, 'utf8')).to.equal('ab')
      fs.closeSync(reader)
    })

    it(`${ifExists}: rejects a directory, a missing directory and a loop of links`, () => {
      fs.symlinkSync('loop', path('loop'))
      for (const name of ['.', 'none/file', 'loop'])
        expect(() => write(name, '')).to.throw(`cannot write ${path(name)}`)
      expect(fs.readdirSync(dir)).to.deep.equal(['loop'])
    })
  }

  it('changes the content of an existing inode only with `overwrite`', () => {
    writeOutputFile(path('file'), 'first', { ifExists: 'fail' })
    fs.linkSync(path('file'), path('inode'))
    writeOutputFile(path('file'), 'second', { ifExists: 'overwrite' })
    expect(() => writeOutputFile(path('file'), 'third', { ifExists: 'fail' })).to.throw('EEXIST')
    writeOutputFile(path('file'), 'fourth', { ifExists: 'replace' })
    expect(fs.readFileSync(path('inode'), 'utf8')).to.equal('second')
  })

  it('keeps a contexts file that is a link', () => {
    fs.symlinkSync('dotfile', path('contexts.json'))
    writeContexts({ current: 'a', contexts: {} }, path('contexts.json'))
    expect(readContexts(path('dotfile')).current).to.equal('a')
  })

  it("is used by every command, except to damage the data of a drill's own cluster", () => {
    const writes = /\b(writeFile|appendFile|copyFile|rename|createWriteStream)(Sync)?\(/
    const commands = sourceFiles().filter((file) => file.startsWith('src/cli/'))
    expect(commands.filter((file) => writes.test(fs.readFileSync(repoPath(file), 'utf8')))).to.deep.equal([
      'src/cli/local/node-files.ts'
    ])
  })
})
