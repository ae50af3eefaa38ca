// Traces the system calls with which the installed package makes Raft's state durable when it takes Linux for macOS.
// There, libuv turns the fsync of the directory into fcntl(F_FULLFSYNC), while LevelDB's own sync is a plain fsync.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'

import { scratch } from '../../support/scratch.ts'
import { requirePrograms } from '../deploy/programs.ts'
import { installProject, type Project } from './project.ts'

/** Each access to a missing file marks a step in the trace. The add-on is loaded for the real platform. */
const PROGRAM = `import { existsSync } from 'node:fs'
import 'level'
Object.defineProperty(process, 'platform', { value: process.argv[2] })
const { levelStore } = await import('./node_modules/weir/dist/src/lib/os/level-kv.js')
const store = await levelStore(process.argv[2])
for (const durability of ['sync', 'lazy']) {
  existsSync('step-' + durability)
  await store.write([{ kind: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) }], durability)
}
existsSync('step-close')
await store.close()`

describe("Raft's store", () => {
  const newDirectory = scratch('macos')
  let project: Project

  before(async function () {
    requirePrograms(this, 'strace')
    project = await installProject(newDirectory())
    project.write({ 'write.mjs': PROGRAM })
  })

  async function traceWrites(platform: string): Promise<string[]> {
    const calls = 'trace=fsync,fdatasync,%file'
    await project.run('strace', ['-f', '-y', '-e', calls, '-o', 'trace', 'node', 'write.mjs', platform])
    const trace = readFileSync(project.path('trace'), 'utf8')
    return Array.from(
      trace.slice(trace.indexOf('"step-')).matchAll(/"(step-\w+)"|(\w*sync)\(\d+<.*\/(.+?)>/g),
      (found) => (found[1] === undefined ? `${found[2]} ${found[3]!.replace(/^\d+/, 'N')}` : found[1])
    )
  }

  it("on macOS flushes the drive's cache after a durable write, and before it resolves", async () => {
    const expected = ['step-sync', 'fdatasync N.log', 'fsync darwin', 'step-lazy', 'step-close']
    expect(await traceWrites('darwin')).to.deep.equal(expected)
  })

  it('on Linux needs one sync', async () => {
    expect(await traceWrites('linux')).to.deep.equal(['step-sync', 'fdatasync N.log', 'step-lazy', 'step-close'])
  })
})
