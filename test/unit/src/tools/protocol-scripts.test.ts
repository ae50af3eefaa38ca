// Runs the scripts that generate the RPC types and the flat protocol files, in a checkout with a small protocol.

import { expect } from 'chai'
import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../../support/paths.ts'
import { scratch } from '../../../support/scratch.ts'

const TYPES = 'src/lib/rpc/generated'

class Checkout {
  readonly #dir: string

  constructor(dir: string) {
    this.#dir = dir
    for (const script of ['rpc-types', 'flat-protos']) {
      cpSync(repoPath(`src/tools/${script}.mjs`), this.path(`src/tools/${script}.mjs`))
    }
    symlinkSync(repoPath('node_modules'), this.path('node_modules'))
    for (const folder of ['proto', 'src/proto/weir/v1']) mkdirSync(this.path(folder), { recursive: true })
    this.define('message Record { int32 a = 1; } message Other {}')
  }

  path(file: string): string {
    return join(this.#dir, file)
  }

  read(file: string): string {
    return readFileSync(this.path(file), 'utf8')
  }

  define(messages: string): void {
    const text = `syntax = "proto3";\npackage weir.v1;\n\noption go_package = "a";\n\n${messages}\n`
    writeFileSync(this.path('src/proto/weir/v1/a.proto'), text)
  }

  /** Returns the exit code. */
  run(script: string, ...args: readonly string[]): number | null {
    return spawnSync(process.execPath, [this.path(`src/tools/${script}.mjs`), ...args]).status
  }
}

describe('the protocol scripts @slow', () => {
  const newDirectory = scratch('protocol-scripts')

  it('write only the types that changed, and remove those of deleted messages', () => {
    const checkout = new Checkout(newDirectory())
    expect(checkout.run('rpc-types')).to.equal(0)
    expect(checkout.read(`${TYPES}/messages.ts`)).to.match(/type Other = .*\n.*type WireRecord = /)
    const unchanged = checkout.path(`${TYPES}/weir/v1/Record.ts`)
    utimesSync(unchanged, 0, 0)

    checkout.define('message Record { int32 a = 1; } message Renamed {}')
    expect(checkout.run('rpc-types')).to.equal(0)
    expect(statSync(unchanged).mtimeMs).to.equal(0)
    expect(existsSync(checkout.path(`${TYPES}/weir/v1/Other.ts`))).to.equal(false)
    expect(checkout.read(`${TYPES}/messages.ts`)).to.include('type Renamed = ')
  })

  it('do nothing while the types are current, and replace one that was deleted', () => {
    const checkout = new Checkout(newDirectory())
    checkout.run('rpc-types')
    const stamp = checkout.path(`${TYPES}/.fingerprint`)
    utimesSync(stamp, 0, 0)
    checkout.run('rpc-types')
    expect(statSync(stamp).mtimeMs).to.equal(0)

    rmSync(checkout.path(`${TYPES}/weir/v1/Other.ts`))
    checkout.run('rpc-types')
    expect(checkout.read(`${TYPES}/weir/v1/Other.ts`)).to.include('Other__Output')
  })

  it('fail on an invalid protocol, and keep the types', () => {
    const checkout = new Checkout(newDirectory())
    checkout.run('rpc-types')
    checkout.define('message {')
    expect(checkout.run('rpc-types')).to.equal(1)
    expect(checkout.read(`${TYPES}/messages.ts`)).to.include('type Other = ')
  })

  it('report and update flat copies that are missing, outdated or left over', () => {
    const checkout = new Checkout(newDirectory())
    const changes = [
      () => undefined,
      () => checkout.define('message Other {}'),
      () => writeFileSync(checkout.path('proto/left.proto'), '')
    ]
    for (const change of changes) {
      change()
      expect(checkout.run('flat-protos', '--check')).to.equal(1)
      expect(checkout.run('flat-protos')).to.equal(0)
      expect(checkout.run('flat-protos', '--check')).to.equal(0)
    }
    expect(checkout.read('proto/a.proto')).to.match(/\npackage weir\.v1;\n\nmessage Other \{\}\n$/)
  })
})
