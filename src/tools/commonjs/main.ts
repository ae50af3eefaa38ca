// Writes dist/commonjs, a CommonJS copy of the SDK and the testing API. The copy is for module loaders, such as Jest's,
// that cannot `require` an ES module. Node.js itself does not need it, so its threads and child processes run the ES
// modules.

import { rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { writeChunks } from '../bundle/chunks.ts'
import { copyDeclarations } from '../bundle/declarations.ts'
import { PACKAGE_ENTRIES, packageChunks } from '../bundle/sdk-chunks.ts'
import { relativeSpecifier, repoPath } from '../paths.ts'

const TO = repoPath('dist/commonjs')

const chunks = await packageChunks(TO)
rmSync(TO, { recursive: true, force: true })
writeChunks(chunks, TO, 'commonjs')
copyDeclarations(Object.values(PACKAGE_ENTRIES), TO)
for (const [chunk, module] of Object.entries(PACKAGE_ENTRIES)) {
  writeFileSync(
    join(TO, `${module}.js`),
    `module.exports = require('${relativeSpecifier(dirname(module), chunk)}.js')\n`
  )
}
