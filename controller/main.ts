// Entry point of a controller process: `node FLAGS dist/controller/main.js --config FILE`; see src/node/flags.ts.

import { launchNode } from '../src/node/launch.ts'

await launchNode('controller', process.argv.slice(2))
