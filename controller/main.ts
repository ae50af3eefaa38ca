// Entry point of a controller process: `node FLAGS dist/controller/main.js --config FILE`; see src/lib/node/flags.ts.

import { launchNode } from '../src/lib/node/launch.ts'

await launchNode('controller', process.argv.slice(2))
