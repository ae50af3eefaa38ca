// Runs `weir drill restore` on each store.

import { expect } from 'chai'
import { spawnSync } from 'node:child_process'

import { builtPath } from '../../../../support/paths.ts'
import { describeOnStores } from './stores.ts'

describeOnStores('weir drill restore', (server) => {
  function expectGreen(timeoutMs: number, ...options: readonly string[]): void {
    const { endpoint, env, url } = server()
    const bucket = ['--bucket', url, ...(endpoint === '' ? [] : ['--endpoint', endpoint])]
    const args = [builtPath('src/cli/main.ts'), 'drill', 'restore', ...options, ...bucket]
    const { status, stderr } = spawnSync(process.execPath, args, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'inherit', 'pipe'],
      encoding: 'utf8',
      timeout: timeoutMs
    })
    process.stderr.write(stderr)
    expect(status, stderr.trim().split('\n').slice(-3).join('\n')).to.equal(0)
  }

  it('restores a cluster that lost every node and disk under transactional load', () => {
    expectGreen(280_000, '--trials', process.env['TRIALS'] ?? '1')
  })

  it('repairs every kind of damaged object, or reports exactly the records that it costs @slow', () => {
    expectGreen(780_000, '--damage', '--seed', process.env['SEED'] ?? '1')
  }).timeout(800_000)
})
