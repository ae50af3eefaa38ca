// Writes dist/commonjs, a CommonJS copy of the SDK and the testing API. The copy is for module loaders, such as Jest's,
// that cannot `require` an ES module. Node.js itself does not need it.

import { transformFileSync, type Options } from '@swc/core'
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { repoPath } from '../paths.ts'

const FROM = repoPath('dist')
const TO = repoPath('dist/commonjs')
const ENTRIES = ['src/client/index', 'src/client/schema/index', 'src/testing/cluster']

const OPTIONS: Options = {
  configFile: false,
  swcrc: false,
  jsc: { target: 'es2022', parser: { syntax: 'ecmascript' } },
  // Import CommonJS packages with the same semantics as Node.js.
  module: { type: 'commonjs', importInterop: 'node' }
}

/** Converts every module reachable from the entry points to CommonJS, and copies its type declarations. */
function writeModules(): void {
  const names = new Set(ENTRIES)
  // Iterating over a Set also visits the names added during the loop.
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
