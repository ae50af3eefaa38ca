// The entry point of the console process, which a broker starts at the first request for /console/.

import { runHost } from '../../http/server/run-host.ts'
import { lowerProcessPriority } from '../../../lib/os/child-program.ts'
import type { ConsoleSettings } from '../messages.ts'
import { createApp } from './app.ts'
import { ConsoleServer } from './console-server.ts'

lowerProcessPriority()
runHost('weir console', (settings: ConsoleSettings, send) => new ConsoleServer(createApp(), settings, send))
