// Tests that a closed network leaves no handles that keep the process alive.

import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

import { expect } from 'chai'

/** Resolves with the exit code and stderr of the child. */
function run(): Promise<{ readonly code: number | null; readonly text: string }> {
  const script = fileURLToPath(new URL('process-child/main.js', import.meta.url))
  const child = spawn(process.execPath, [script], { stdio: ['ignore', 'ignore', 'pipe'], timeout: 20_000 })
  let text = ''
  child.stderr.setEncoding('utf8').on('data', (piece: string) => {
    text += piece
  })
  return new Promise((resolve) => {
    child.on('close', (code) => {
      resolve({ code, text })
    })
  })
}

describe('a process that uses the network', () => {
  it('exits once its peers and listeners are closed', async () => {
    expect(await run()).to.deep.equal({ code: 0, text: '' })
  })
})
