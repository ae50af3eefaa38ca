// The entry point of a broker process: `node FLAGS dist/broker/main.js --config FILE`. See src/lib/node/flags.ts for FLAGS.

import { launchNode } from '../src/lib/node/launch.ts'

await launchNode('broker', process.argv.slice(2))
