// Tests that the command that npm installs runs a server with its V8 flags, in the process that was started.

import { expect } from 'chai'
import { spawn, spawnSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { text } from 'node:stream/consumers'

import { NODE_FLAGS } from '../../../../src/lib/node/flags.ts'
import { repoPath } from '../../../support/paths.ts'
import { scratch } from '../../../support/scratch.ts'

const { bin } = JSON.parse(readFileSync(repoPath('package.json'), 'utf8')) as { bin: { weir: string } }
const COMMAND = repoPath(bin.weir)
const REPORT_AT_EXIT = `process.on('exit', () => console.log(JSON.stringify({ pid: process.pid, flags: process.execArgv })))`

describe('the installed command @slow', () => {
  const dir = scratch('bin')

  async function run(args: readonly string[]) {
    const preload = join(dir(), 'report.mjs')
    writeFileSync(preload, REPORT_AT_EXIT)
    const env = { ...process.env, NODE_OPTIONS: `--import=${pathToFileURL(preload).href}` }
    const child = spawn(COMMAND, args, { env })
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)])
    return { pid: child.pid, err, report: JSON.parse(out.trimEnd().split('\n').at(-1)!) as unknown }
  }

  it('needs neither a shell, which Windows lacks, nor `env -S`, which BusyBox lacks', () => {
    expect(readFileSync(COMMAND, 'utf8').split('\n')[0]).to.equal('#!/usr/bin/env node')
  })

  for (const command of ['broker', 'controller']) {
    it(`runs a ${command} with the flags, and keeps the pid, the arguments and the streams`, async () => {
      const { pid, err, report } = await run([command, '--config', 'no such fïle.yaml'])
      expect(report).to.deep.equal({ pid, flags: NODE_FLAGS })
      expect(err).to.match(/^no such fïle\.yaml: ENOENT.*\n$/)
    })
  }

  it('does not restart for a short command', async () => {
    const { pid, report } = await run(['--version'])
    expect(report).to.deep.equal({ pid, flags: [] })
  })

  it('keeps an inherited file open, because it may carry the lock of a supervisor', () => {
    const lock = join(dir(), 'lock')
    const preload = join(dir(), 'inode.cjs')
    writeFileSync(preload, `process.on('exit', () => console.log(require('node:fs').fstatSync(9).ino))`)
    const fd = openSync(lock, 'w')
    const { stdout } = spawnSync(COMMAND, ['broker', '--config', 'missing.yaml'], {
      env: { ...process.env, NODE_OPTIONS: `--require=${JSON.stringify(preload)}` },
      stdio: ['ignore', 'pipe', ...Array.from({ length: 7 }, () => 'ignore' as const), fd]
    })
    closeSync(fd)
    expect(Number(String(stdout))).to.equal(statSync(lock).ino)
  })

  it('reads a configuration from an inherited descriptor', () => {
    const file = join(dir(), 'broker.yaml')
    writeFileSync(file, 'no.such.setting: 1\n')
    const fd = openSync(file, 'r')
    const { stderr } = spawnSync(COMMAND, ['broker', '--config', '/dev/fd/3'], {
      stdio: ['ignore', 'ignore', 'pipe', fd]
    })
    closeSync(fd)
    expect(String(stderr)).to.contain('no.such.setting')
  })
})
