// Entry point of a controller process: `node --initial-old-space-size=128 dist/controller/main.js --config FILE`.
// What the flag is for: src/node/flags.ts.

import { launchNode } from '../src/node/launch.ts'

await launchNode('controller', process.argv.slice(2))
