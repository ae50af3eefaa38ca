#!/usr/bin/env node
// The `weir` command that npm installs. On Windows, npm derives a script from the first line, so that line must not name
// a shell as main.ts does. It cannot pass flags either, because BusyBox has no `env -S`.

import { NODE_FLAGS } from '../lib/node/flags.ts'
import { commandNameOf } from './command-list.ts'

/** The commands that move records in this process. The others start sooner without restarting Node.js. */
const HEAVY_COMMANDS = new Set(['broker', 'controller', 'produce', 'consume', 'bench', 'drill'])

if (HEAVY_COMMANDS.has(commandNameOf(process.argv.slice(2)))) {
  const { restartWithFlags } = await import('../lib/os/restart.ts')
  restartWithFlags(NODE_FLAGS)
}
const { runProcess } = await import('./run-process.ts')
await runProcess()
