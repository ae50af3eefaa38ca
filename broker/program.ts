// Adapts the broker to the `NodeProgram` interface, through which a node process starts, monitors and stops it.

import { BROKER_KEYS } from '../src/lib/config/keys.ts'
import { ConsoleGateway } from '../src/web/console/gateway/gateway.ts'
import type { NodeProgram } from '../src/lib/node/run.ts'
import { findLocalHost } from '../src/lib/os/local-host.ts'
import { notifySupervisor, supervisedProcesses } from '../src/lib/os/supervision.ts'
import { RegistryGateway } from '../src/web/registry/gateway/gateway.ts'
import { readStoredProcesses, rejectAbandonedReplicas } from '../src/lib/storage/process-dirs.ts'
import { cleaningThread } from './wiring/cleaning-thread.ts'
import { compressionThread, searchThread, validationThread } from './wiring/compression-thread.ts'
import { startBroker } from './server.ts'
import { heapLimitBytes, memoryLimitBytes, restrainHeapGrowth } from '../src/lib/os/memory-limit.ts'

export const brokerProgram: NodeProgram<typeof BROKER_KEYS> = {
  kind: 'broker',
  table: BROKER_KEYS,
  checkConfig: async (config, disk) => {
    if (supervisedProcesses() === undefined)
      rejectAbandonedReplicas(await readStoredProcesses(disk, config['data.dir']), 1)
  },
  start: async (config, ports, httpAddress) => {
    restrainHeapGrowth(memoryLimitBytes())
    const broker = await startBroker(config, ports, {
      httpAddress,
      findLocalHost,
      memoryLimitBytes: memoryLimitBytes(),
      heapLimitBytes: heapLimitBytes(),
      processes: supervisedProcesses(),
      onRejected: () => notifySupervisor('rejected'),
      cleaning: cleaningThread(),
      recompress: compressionThread(),
      validate: validationThread(),
      search: searchThread()
    })
    const { access, advertised, authenticator } = broker
    const gateway = new ConsoleGateway({ ...ports, config, access, advertised, authenticator })
    const registry = new RegistryGateway({ ...ports, config, advertised, authenticator })
    await registry.listen().catch(async (error: unknown) => {
      await broker.close()
      throw error
    })
    return {
      address: broker.address,
      health: () => {
        const { ready, state } = broker.readiness()
        return { ok: ready, detail: { kind: 'broker', id: broker.id, state, ...broker.status() } }
      },
      canStop: broker.canStop,
      authorizeHttpRequest: broker.authorizeHttpRequest,
      console: gateway,
      close: async () => {
        gateway.close()
        await registry.drain()
        await broker.close()
      }
    }
  }
}
