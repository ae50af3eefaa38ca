// Implements `weir broker --processes`, which runs several brokers from one configuration to use more than one core.

import { existsSync } from 'node:fs'

import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../lib/config/keys.ts'
import { reportStartupError, setUpProcess } from '../../lib/node/process-setup.ts'
import { cpuLimit } from '../../lib/os/cpu-limit.ts'
import { memoryLimitBytes } from '../../lib/os/memory-limit.ts'
import { nodeDisk } from '../../lib/os/node-disk.ts'
import { EXIT, onTerminationSignals, type NodeExitCode } from '../../lib/os/process.ts'
import { systemClock, systemTimers } from '../../lib/os/system.ts'
import type { Logger } from '../../lib/ports.ts'
import { readStoredProcesses, rejectAbandonedReplicas, type StoredProcess } from '../../lib/storage/process-dirs.ts'
import { spawnBroker } from './broker-process.ts'
import { autoProcesses, planProcesses } from './host-plan.ts'
import { brokerIdOf } from './process-numbers.ts'
import { Supervisor, type SupervisedBroker } from './supervisor.ts'

export interface SupervisorOptions {
  readonly configFile: string | undefined
  readonly processes: number | 'auto'
  readonly portStep: number
}

/** Resolves with the exit code when all brokers have exited. Signals and exit codes are those of a single broker. */
export async function runSupervisor(options: SupervisorOptions): Promise<NodeExitCode> {
  const setup = setUpProcess({ kind: 'broker', table: BROKER_KEYS }, options.configFile, 'supervisor')
  if (setup === undefined) return EXIT.usage
  const { config, logger } = setup
  let brokers: readonly SupervisedBroker[]
  try {
    brokers = await prepareBrokers(config, options, logger)
  } catch (error) {
    reportStartupError('broker', error)
    return error instanceof WeirError ? EXIT.usage : EXIT.failed
  }
  const supervisor = new Supervisor(brokers, { clock: systemClock(), timers: systemTimers(), logger })
  onTerminationSignals(
    (signal) => {
      logger.info('shutting down', { signal })
      supervisor.stop()
    },
    () => {
      logger.warn('received a second signal, killing the brokers')
      supervisor.kill()
    }
  )
  return supervisor.run()
}

async function prepareBrokers(
  config: BrokerConfig,
  options: SupervisorOptions,
  logger: Logger
): Promise<SupervisedBroker[]> {
  const stored = await readStoredProcesses(nodeDisk(), config['data.dir'])
  const processes = options.processes === 'auto' ? chooseProcesses(config, stored, logger) : options.processes
  rejectAbandonedReplicas(stored, processes)
  const planned = planProcesses(config, processes, options.portStep)
  for (const own of planned.slice(1)) checkCertificate(own)
  for (const { dir, index } of stored.filter((one) => one.index >= processes)) {
    const broker = brokerIdOf(config['node.id'], index)
    logger.warn('broker without replicas no longer runs; decommission it and delete its directory', { broker, dir })
  }
  logger.info('starting brokers', { processes, host: planned[0]!['broker.host.id'] })
  return planned.map((own, index) => ({
    id: own['node.id'],
    isNew: index > 0 && !stored.some((one) => one.index === index),
    spawn: (events) => spawnBroker(own, processes, logger, events)
  }))
}

/** Never drops a broker that has a directory, because the machine may be smaller only for a while. */
function chooseProcesses(config: BrokerConfig, stored: readonly StoredProcess[], logger: Logger): number {
  const suitable = autoProcesses(config, cpuLimit(), memoryLimitBytes())
  const existing = (stored.at(-1)?.index ?? 0) + 1
  if (existing > suitable) {
    logger.warn('data.dir has more brokers than suit this machine, starting all of them', { existing, suitable })
  }
  return Math.max(suitable, existing)
}

function checkCertificate(config: BrokerConfig): void {
  const missing = [config['tls.cert.file'], config['tls.key.file']].find((path) => path !== '' && !existsSync(path))
  if (missing === undefined || config['tls.mode'] === 'off') return
  const id = config['node.id']
  throw weirError(
    'INVALID_CONFIG',
    `broker ${id} needs a certificate of its own, but ${missing} does not exist`,
    `issue it with \`weir secure node DIR broker-${id}\`, or all of them with \`weir secure init --processes N\``
  )
}
