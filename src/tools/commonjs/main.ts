// Writes dist/commonjs: the SDK and the testing API once more, as CommonJS. Node.js needs it for nothing, since its
// `require` reads ES modules; other loaders, like that of Jest, do not.

import { transformFileSync, type Options } from '@swc/core'
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { repoPath } from '../paths.ts'

const FROM = repoPath('dist')
const TO = repoPath('dist/commonjs')
const ENTRIES = ['src/client/index', 'src/testing/cluster']

const OPTIONS: Options = {
  configFile: false,
  swcrc: false,
  jsc: { target: 'es2022', parser: { syntax: 'ecmascript' } },
  // As Node.js imports CommonJS packages.
  module: { type: 'commonjs', importInterop: 'node' }
}

/** Both forms of every module that the entries lead to: code as CommonJS, and types as they are. */
function writeModules(): void {
  const names = new Set(ENTRIES)
  // A set that grows is walked to its new end.
  for (const name of names) {
    const types = readFileSync(join(FROM, `${name}.d.ts`), 'utf8')
    const { code } = transformFileSync(join(FROM, `${name}.js`), OPTIONS)
    mkdirSync(dirname(join(TO, name)), { recursive: true })
    writeFileSync(join(TO, `${name}.js`), code)
    copyFileSync(join(FROM, `${name}.d.ts`), join(TO, `${name}.d.ts`))
    for (const [, path] of `${code}\n${types}`.matchAll(/["'](\.{1,2}\/[^"'\n]+)\.[jt]s["']/g)) {
      names.add(join(dirname(name), path!))
    }
  }
}

rmSync(TO, { recursive: true, force: true })
writeModules()
writeFileSync(join(TO, 'package.json'), '{ "type": "commonjs" }\n')
