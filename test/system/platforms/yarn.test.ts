// Tests the package under Yarn's Plug'n'Play, whose loader reads each module from a zip archive at a high cost.

import { expect } from 'chai'

import { scratch } from '../../support/scratch.ts'
import { Project, tarballOf } from './project.ts'
import { ROUND_TRIP, SMALL_CLUSTER } from './runner-cases.ts'

const MODULES_MAX = 60

describe("Yarn Plug'n'Play", () => {
  const newDirectory = scratch('yarn')

  it('runs a cluster, whose import loads few modules @slow', async () => {
    const tools = new Project(newDirectory())
    tools.write({ 'package.json': '{ "private": true }' })
    await tools.run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', '@yarnpkg/cli-dist@4'])
    const registry = new URL((await tools.run('npm', ['config', 'get', 'registry'])).stdout.trim())
    const project = new Project(newDirectory())
    const env = {
      YARN_NPM_REGISTRY_SERVER: registry.href.replace(/\/$/, ''),
      YARN_UNSAFE_HTTP_WHITELIST: registry.hostname,
      YARN_GLOBAL_FOLDER: tools.path('global'),
      YARN_ENABLE_IMMUTABLE_INSTALLS: 'false',
      YARN_ENABLE_TELEMETRY: 'false'
    }
    const yarn = (...args: readonly string[]) => project.run(tools.path('node_modules/.bin/yarn'), args, { env })
    project.write({
      'package.json': JSON.stringify({ type: 'module', dependencies: { weir: `file:${await tarballOf('weir')}` } }),
      'yarn.lock': '',
      'hooks.js': `
        import { appendFileSync } from 'node:fs'
        export function load(url, context, next) {
          if (url.startsWith('file:')) appendFileSync('loaded', url + '\\n')
          return next(url, context)
        }`,
      'use.js': `
        import assert from 'node:assert'
        import { readFileSync } from 'node:fs'
        import { register } from 'node:module'
        register('./hooks.js', import.meta.url)
        const { startCluster } = await import('weir/testing')
        console.log(readFileSync('loaded', 'utf8').split('\\n').length)
        ${ROUND_TRIP}
        const cluster = await startCluster({ ${SMALL_CLUSTER}, directory: 'data' })
        await roundTrip(await cluster.connect(), { compression: 'zstd' })
        await cluster.close()`
    })
    await yarn('install')
    expect(Number((await yarn('node', 'use.js')).stdout)).to.be.within(2, MODULES_MAX)
  })
})
