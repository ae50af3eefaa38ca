// The entry point of a broker process: `node FLAGS dist/broker/main.js --config FILE`. See src/node/flags.ts for FLAGS.

import { launchNode } from '../src/node/launch.ts'

await launchNode('broker', process.argv.slice(2))
