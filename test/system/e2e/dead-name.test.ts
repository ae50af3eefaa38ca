// Tests with the real getaddrinfo that a bucket whose name does not resolve delays no other name.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'

const UNSHARE = ['--map-root-user', '--net', '--mount', 'sh', '-ec']
const SETUP = 'ip link set lo up; mount --bind hosts /etc/hosts; mount --bind resolv.conf /etc/resolv.conf'

describe('a bucket whose name does not resolve', () => {
  const newDir = scratch('dead-name')

  it('does not delay the lookup of a controller', async function () {
    const cwd = newDir()
    writeFileSync(join(cwd, 'hosts'), '127.0.0.9 controller.invalid\n')
    writeFileSync(join(cwd, 'resolv.conf'), 'nameserver 127.0.0.1\noptions timeout:20 attempts:1\n')
    if (spawnSync('unshare', [...UNSHARE, SETUP], { cwd }).status !== 0) this.skip()
    const main = fileURLToPath(new URL('./dead-name/main.js', import.meta.url))
    const child = spawn('unshare', [...UNSHARE, `${SETUP}; exec "$0" "$1"`, process.execPath, main], {
      cwd,
      env: { PATH: process.env['PATH'], AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' },
      stdio: ['ignore', 'pipe', 'inherit']
    })
    const exited = once(child, 'exit')
    const output: unknown = await Promise.race([once(child.stdout, 'data'), exited])
    // A regular exit would wait for the lookups.
    child.kill('SIGKILL')
    await exited
    expect(String(output).trim()).to.equal('resolved 127.0.0.9')
  })
})
