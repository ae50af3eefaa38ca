// Builds the project without a shell or make, so that npm can build it on every platform. It runs before the compiler,
// and is therefore JavaScript.
//
//   --install    only installs the dependencies, if they are missing or older than the lock file
//   --commonjs   also writes the CommonJS copy, which only the package needs

/// <reference types="node" />

import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'

const SOURCE_DIRS = ['src', 'controller', 'broker', 'test']
const EXECUTABLES = ['dist/src/cli/main.js', 'dist/src/cli/bin.js']

/** @param {readonly string[]} args */
function runScript(...args) {
  const { status, error } = spawnSync(process.execPath, args, { stdio: 'inherit' })
  if (error !== undefined) throw error
  if (status !== 0) process.exit(status ?? 1)
}

function installDependencies() {
  const installed = statSync('node_modules/.package-lock.json', { throwIfNoEntry: false })
  if (installed !== undefined && installed.mtimeMs >= statSync('package-lock.json').mtimeMs) return
  const npm = process.env.npm_execpath
  if (npm === undefined) throw new Error('--install works only in a script that npm runs')
  runScript(npm, 'ci', '--no-audit', '--no-fund')
}

/**
 * Removes the output of deleted sources, so that no stale test runs and no stale module is packed.
 *
 * @param {string} dir
 */
function removeStaleOutput(dir) {
  if (!existsSync(join('dist', dir))) return
  for (const name of readdirSync(join('dist', dir), { recursive: true, encoding: 'utf8' })) {
    const module = join(dir, name.replace(/\.js$/, ''))
    if (!name.endsWith('.js') || existsSync(`${module}.ts`)) continue
    for (const extension of ['.js', '.js.map', '.d.ts']) rmSync(join('dist', module + extension), { force: true })
  }
}

/** @param {boolean} hasCommonJs */
function build(hasCommonJs) {
  runScript('src/tools/rpc-types.mjs')
  runScript('node_modules/typescript/bin/tsc')
  for (const dir of SOURCE_DIRS) removeStaleOutput(dir)
  for (const file of EXECUTABLES) chmodSync(file, 0o755)
  runScript('dist/src/tools/bundle/main.js')
  runScript('dist/src/tools/console/main.js')
  if (hasCommonJs) runScript('dist/src/tools/commonjs/main.js')
}

const { values } = parseArgs({ options: { install: { type: 'boolean' }, commonjs: { type: 'boolean' } } })
process.chdir(fileURLToPath(new URL('../../', import.meta.url)))
if (values.install) installDependencies()
else build(values.commonjs === true)
