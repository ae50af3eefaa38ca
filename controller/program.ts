// Describes the controller to the generic node launcher: its configuration keys, startup and health check.

import { CONTROLLER_KEYS } from '../src/lib/config/keys.ts'
import type { NodeProgram } from '../src/lib/node/run.ts'
import { startController } from './server.ts'

export const controllerProgram: NodeProgram<typeof CONTROLLER_KEYS> = {
  kind: 'controller',
  table: CONTROLLER_KEYS,
  start: async (config, ports) => {
    const controller = await startController(config, ports)
    return {
      address: controller.address,
      health: () => {
        const status = controller.status()
        return { ok: status.leaderId !== -1, detail: { kind: 'controller', id: controller.id, ...status } }
      },
      canStop: controller.canStop,
      authorizeHttpRequest: controller.authorizeHttpRequest,
      close: () => controller.close()
    }
  }
}
