// Writes dist/commonjs, a CommonJS copy of the SDK and the testing API. The copy is for module loaders, such as Jest's,
// that cannot `require` an ES module. Node.js itself does not need it, so its threads and child processes run the ES
// modules.

import { rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { bundleChunks, omitting, SDK_ENTRIES, writeChunks } from '../bundle/chunks.ts'
import { copyDeclarations } from '../bundle/declarations.ts'
import { preserveModuleUrls } from '../bundle/module-urls.ts'
import { relativeSpecifier, repoPath } from '../paths.ts'

const TO = repoPath('dist/commonjs')
const ENTRIES = { ...SDK_ENTRIES, testing: 'src/testing/cluster' }

const chunks = await bundleChunks(ENTRIES, {
  packages: 'external',
  plugins: [omitting(/\/reflection-package\.js$/), preserveModuleUrls(TO, 'import.meta.url')]
})
rmSync(TO, { recursive: true, force: true })
writeChunks(chunks, TO, 'commonjs')
copyDeclarations(Object.values(ENTRIES), TO)
for (const [chunk, module] of Object.entries(ENTRIES)) {
  writeFileSync(
    join(TO, `${module}.js`),
    `module.exports = require('${relativeSpecifier(dirname(module), chunk)}.js')\n`
  )
}
