// Tests the installed packages with native add-ons that are missing or cannot be loaded.

import { expect } from 'chai'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'

import { startCluster } from '../../../src/testing/cluster.ts'
import { scratch } from '../../support/scratch.ts'
import { skip } from '../interop/external-program.ts'
import { ADD_ON_PROGRAM, expectPortableRun } from './add-on-program.ts'
import { installProject, type Project } from './project.ts'

const NO_BINARY = /because no binary for \S+ and this C library is installed/
const OMITTED = { '@node-rs/crc32': NO_BINARY, koffi: /not installed/, 'lz4-napi': NO_BINARY, snappy: NO_BINARY }

async function runProgram(project: Project, ...args: readonly string[]): Promise<string> {
  project.write({ 'program.mjs': ADD_ON_PROGRAM })
  const { stderr, stdout } = await project.run('node', ['program.mjs', ...args])
  expect(stderr).to.equal('')
  return stdout
}

function binariesOf(project: Project): string[] {
  return readdirSync(project.path('node_modules'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.node'))
    .map((file) => project.path('node_modules', file))
}

describe('an installation without optional packages', () => {
  const newDirectory = scratch('addons')
  let project: Project

  before(async () => {
    project = await installProject(newDirectory(), ['--omit=optional'])
  })

  it('stores and reads every codec, and reports what is missing', async () => {
    expectPortableRun(await runProgram(project, 'data'), OMITTED)
  })

  it('runs nodes as processes, and loses no record when they are killed @slow', async () => {
    await project.run('node_modules/.bin/weir', ['drill', 'kill-all', '--trials', '1'])
  })

  it('passes `weir doctor --strict`, which does not blame a broker that has its add-ons', async () => {
    const cluster = await startCluster({ controllers: 1, brokers: 1 })
    try {
      const args = ['doctor', '--strict', '--bootstrap', cluster.bootstrap[0]!]
      const { stdout } = await project.run('node_modules/.bin/weir', args)
      expect(stdout).to.match(/^info +The native add-on snappy is unavailable on this client, because/m)
    } finally {
      await cluster.close()
    }
  })

  it('loads weir-client in both module formats', async () => {
    const client = await installProject(newDirectory(), ['--omit=optional'], 'weir-client')
    for (const path of ['weir-client', './node_modules/weir-client/commonjs/index.js']) {
      expect((await client.run('node', ['-p', `typeof require('${path}').connect`])).stdout).to.equal('function\n')
    }
  })
})

describe('an installation for another C library', () => {
  const newDirectory = scratch('addons')

  it('stores and reads every codec, and reports what is missing', async function () {
    const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
    if (header.glibcVersionRuntime === undefined) skip(this, 'this system does not use glibc')
    const project = await installProject(newDirectory(), ['--libc=musl'])
    // The packages of koffi and LevelDB have binaries for both libraries.
    const reasons = { '@node-rs/crc32': NO_BINARY, 'lz4-napi': NO_BINARY, snappy: NO_BINARY }
    expectPortableRun(await runProgram(project, 'data'), reasons)
  })
})

describe('an installation in which no binary loads', () => {
  const newDirectory = scratch('addons')
  const failed = /because it failed to load \(.*\.node/
  let project: Project

  before(async () => {
    project = await installProject(newDirectory())
    for (const path of binariesOf(project)) {
      // The file may be a hard link into a package manager's cache.
      rmSync(path)
      writeFileSync(path, 'not a shared library\n'.repeat(100))
    }
  })

  it('runs a cluster in memory, and reports the errors', async () => {
    const reasons = { '@node-rs/crc32': failed, koffi: failed, 'lz4-napi': failed, snappy: failed }
    expectPortableRun(await runProgram(project), reasons)
  })

  it('explains that a cluster on disk needs LevelDB', async () => {
    const error = await runProgram(project, 'data').catch(String)
    expect(error).to.match(/cannot load LevelDB.*classic-level/)
  })
})
