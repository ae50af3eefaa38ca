// Tests that garbage does not take a process beyond a memory limit that Node.js does not know.

import { execFileSync } from 'node:child_process'

import { expect } from 'chai'

import { NODE_FLAGS } from '../../../src/lib/node/flags.ts'

const MODULE = new URL('../../../src/lib/os/memory-limit.js', import.meta.url)
/** Keeps replacing 130 MB of long-lived objects, as a full table does, and prints the peak RSS in MiB. */
const SCRIPT = `
  import(process.argv[1]).then(({ restrainHeapGrowth }) => {
    restrainHeapGrowth(512 * 1024 * 1024)
    const table = new Array(600_000)
    for (let count = 0; count < 4_000_000; count++) table[count % table.length] = new Array(20).fill(count)
    console.log(String(process.resourceUsage().maxRSS >> 10))
  })`

describe('a process whose heap limit exceeds its memory limit', () => {
  it('collects garbage before it reaches the memory limit', () => {
    const args = [...NODE_FLAGS, '--max-old-space-size=4096', '-e', SCRIPT, MODULE.href]
    expect(Number(execFileSync(process.execPath, args, { encoding: 'utf8' }))).to.be.within(130, 450)
  })
})
