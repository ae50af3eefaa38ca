// Entry point of a broker process: `node FLAGS dist/broker/main.js --config FILE`; see src/node/flags.ts.

import { launchNode } from '../src/node/launch.ts'

await launchNode('broker', process.argv.slice(2))
