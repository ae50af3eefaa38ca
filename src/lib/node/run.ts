// Runs a node as a process: loads the configuration, creates the production `Ports`, starts the HTTP endpoint, and
// handles signals and exit codes. `NodeProgram` supplies the part that differs between controllers and brokers.

import type { ConfigOf, KeyTable } from '../config/keys.ts'
import { isLoopback } from '../base/address.ts'
import { noop } from '../base/async.ts'
import { RELEASE_VERSION } from '../base/release.ts'
import type { OwnStopCheck } from '../base/stop-check.ts'
import { startEndpoint, type ConsoleHandler, type Endpoint, type Health } from '../observe/endpoint.ts'
import { internalErrorReporter } from '../observe/internal-errors.ts'
import { createMetrics } from '../observe/metrics.ts'
import { reportLostLines, writeError } from '../os/error-output.ts'
import { readMachineId } from '../os/machine-id.ts'
import { nodeDisk } from '../os/node-disk.ts'
import { openObjectStore } from '../os/object-store/threaded-store.ts'
import { openSchemaParser } from '../schema/parser/parser-process.ts'
import { dieWith, EXIT, exit, onSignals, readEnv, setExitCode } from '../os/process.ts'
import { notifySupervisor, supervisedProcesses } from '../os/supervision.ts'
import { systemClock, systemRandom, systemTimers } from '../os/system.ts'
import { systemTcp } from '../os/tcp.ts'
import type { MetricLabels, Ports, HttpClient } from '../ports.ts'
import { grpcNetwork } from '../rpc/grpc-network.ts'
import { listenerLimits, type ListenerLimitConfig } from '../rpc/listener-limits.ts'
import { nodeTls, type TlsConfig } from '../rpc/node-tls.ts'
import { watchExpiry } from './certificate-expiry.ts'
import { reportStartupError, setUpProcess, type NodeSchema } from './process-setup.ts'

/** The settings that brokers and controllers have in common. */
interface CommonConfig extends ListenerLimitConfig {
  readonly 'node.id': number
  readonly http: string
}
type NodeConfig = CommonConfig & TlsConfig

export interface RunningNode {
  readonly address: string
  health(): Health
  readonly canStop: OwnStopCheck
  /** Returns the reason for denying a client access to the HTTP endpoint, or undefined to allow access. */
  readonly authorizeHttpRequest: (client: HttpClient) => Promise<string | undefined>
  /** Serves the web console. Undefined for a controller. */
  readonly console?: ConsoleHandler
  /** Transfers leadership, flushes to disk and shuts down. */
  close(): Promise<void>
}

export interface NodeProgram<T extends KeyTable> extends NodeSchema<T> {
  /** Rejects if the configuration does not suit the stored data, which a restart cannot remedy. */
  checkConfig?(config: ConfigOf<T>, disk: Ports['disk']): Promise<void>
  /** Starts the node. `httpAddress` is the address of the HTTP endpoint, or empty if the endpoint is disabled. */
  start(config: ConfigOf<T>, ports: Ports, httpAddress: string): Promise<RunningNode>
}

/**
 * Runs a node until it receives SIGTERM, SIGINT or SIGHUP. A second signal skips the graceful shutdown. The node logs
 * "listening" when it is ready. The exit code is 2 for an invalid configuration, 1 if the node fails to start, and 70
 * after a fatal error.
 *
 * If WEIR_PARENT_PIPE is set in the environment, the process also exits immediately when its stdin closes, so that it
 * never outlives the test or `weir up` process that started it.
 */
export async function runNode<T extends KeyTable>(program: NodeProgram<T>, configFile?: string): Promise<void> {
  const setup = setUpProcess(program, configFile)
  if (setup === undefined || !(await isConfigUsable(program, setup.config))) return setExitCode(EXIT.usage)
  const { config, logger } = setup
  const common = config as unknown as NodeConfig
  const metrics = createMetrics()
  reportLostLines({
    lost: () => {
      metrics.count('weir_log_lines_lost_total')
    },
    recovered: (lines) => {
      logger.error('dropped log lines that could not be written to stderr', { lines })
    }
  })
  const clock = { ...systemClock(), machineId: await readMachineId() }
  const timers = systemTimers()
  const onInternalError = internalErrorReporter({ clock, logger, metrics }, readEnv())
  let node: RunningNode | undefined
  let endpoint: Endpoint | undefined
  let stopExpiryCheck = noop
  let tls: ReturnType<typeof nodeTls>
  try {
    tls = nodeTls(common, { clock, logger })
    if (tls !== undefined) stopExpiryCheck = watchExpiry(tls, { logger, metrics, timers, onInternalError })
    const health = () => node?.health() ?? { ok: false, detail: 'starting' }
    metrics.onScrape((samples) => {
      samples.add('weir_node_info', 1, infoLabels(program.kind, common))
      samples.add('weir_node_ready', Number(health().ok))
    })
    const authorize = (client: HttpClient) =>
      node?.authorizeHttpRequest(client) ?? Promise.resolve('the node is still starting')
    if (common.http !== '') {
      endpoint = await startEndpoint({
        address: common.http,
        metrics,
        timers,
        health,
        tls: tls?.accept,
        authorize,
        canStop: () => node?.canStop,
        ...(program.kind === 'broker' && { console: () => node?.console }),
        onInternalError
      })
    }
    node = await program.start(
      config,
      {
        clock,
        timers,
        random: systemRandom(),
        disk: nodeDisk(),
        openKeyValueStore: async (path) => (await import('../os/level-kv.ts')).levelStore(path),
        openObjectStore,
        openSchemaParser,
        network: grpcNetwork({
          ...listenerLimits(common, { clock, logger }),
          tls,
          onInternalError
        }),
        tcp: systemTcp(tls?.accept, tls?.listeners),
        logger,
        metrics,
        die: dieWith(logger),
        onInternalError
      },
      endpoint?.address ?? ''
    )
  } catch (error) {
    stopExpiryCheck()
    await endpoint?.close()
    reportStartupError(program.kind, error)
    return setExitCode(EXIT.failed)
  }
  const running = node
  onSignals({
    // systemd and terminals signal every process of a service, and the supervisor forwards its own signal too.
    ignoresRepeats: supervisedProcesses() !== undefined,
    drain: async (signal) => {
      logger.info('shutting down', { signal })
      stopExpiryCheck()
      await running.close()
      await endpoint?.close()
      logger.info('shutdown complete')
    },
    now: () => {
      logger.warn('received a second signal, exiting immediately')
    }
  })
  // The "listening" line must be logged last, because a process that waits for it may send a signal immediately.
  if (tls?.accept.allowsPlain !== false && !isLoopback(running.address)) {
    logger.warn('node is reachable from the network without mandatory TLS; set tls.mode=required to secure it', {
      address: running.address
    })
  }
  logger.info('listening', { address: running.address, http: endpoint?.address ?? '' })
  notifySupervisor('listening')
}

async function isConfigUsable<T extends KeyTable>(program: NodeProgram<T>, config: ConfigOf<T>): Promise<boolean> {
  try {
    await program.checkConfig?.(config, nodeDisk())
    return true
  } catch (error) {
    reportStartupError(program.kind, error)
    return false
  }
}

function infoLabels(kind: string, config: NodeConfig): MetricLabels {
  return {
    cluster_id: config['cluster.id'],
    kind,
    node_id: String(config['node.id']),
    tls_mode: config['tls.mode'],
    version: RELEASE_VERSION
  }
}

/**
 * Parses the arguments of broker/main.ts or controller/main.ts. Returns FILE for `--config FILE`, or undefined if there
 * are no arguments. Exits with code 2 for any other arguments.
 */
export function configFileOf(args: readonly string[], program: string): string | undefined {
  if (args.length === 0) return undefined
  const [flag, file] = args
  if (flag === '--config' && file !== undefined && args.length === 2) return file
  writeError(`usage: ${program} [--config FILE]\n`)
  return exit(EXIT.usage)
}
