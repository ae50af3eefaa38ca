// The entry point of the process that serves the schema registry's REST API.

import { runHost } from '../../http/server/run-host.ts'
import type { RegistrySettings } from '../messages.ts'
import { RegistryServer } from './registry-server.ts'

runHost('weir schema registry', (settings: RegistrySettings, send) => new RegistryServer(settings, send))
