// Entry point of a broker process: `node --initial-old-space-size=128 dist/broker/main.js --config FILE`.
// What the flag is for: src/node/flags.ts.

import { launchNode } from '../src/node/launch.ts'

await launchNode('broker', process.argv.slice(2))
