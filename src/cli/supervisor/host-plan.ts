// Derives the number of brokers on a host, and the configuration of each, from one configuration.

import { dirname, join } from 'node:path'

import { isWildcard, parseAddress } from '../../lib/base/address.ts'
import { weirError } from '../../lib/base/error-code.ts'
import { readListeners } from '../../lib/base/listeners.ts'
import { MEMORY_BUDGET_BYTES_MIN } from '../../lib/config/host-budgets.ts'
import { MIB, NODE_ID_MAX } from '../../lib/config/key.ts'
import type { BrokerConfig } from '../../lib/config/keys.ts'
import { processDir } from '../../lib/storage/process-dirs.ts'
import { brokerIdOf } from './process-numbers.ts'

/** This many processes keep the default ports below the range of ephemeral ports. */
const AUTO_PROCESSES_MAX = 16
const AUTO_BYTES_PER_PROCESS = 1024 * MIB
const PORT_MAX = 65_535
const BOUND = ['listen', 'http', 'kafka.listen', 'schema.registry.listen'] as const
const ADVERTISED = ['advertised', 'kafka.advertised'] as const
type AddressSetting = (typeof BOUND)[number] | (typeof ADVERTISED)[number]

/** Returns the number of processes that suits a machine. */
export function autoProcesses(config: BrokerConfig, cores: number, memoryBytes: number): number {
  const limit = Math.min(cores, memoryBytes / AUTO_BYTES_PER_PROCESS, budgetedProcesses(config), AUTO_PROCESSES_MAX)
  return Math.max(Math.floor(limit), 1)
}

function budgetedProcesses({ 'memory.budget.bytes': bytes }: BrokerConfig): number {
  return bytes < 0 ? Infinity : Math.max(bytes / MEMORY_BUDGET_BYTES_MIN, 1)
}

/** Returns the configuration of each process, which does not depend on their number. Throws WeirError INVALID_CONFIG. */
export function planProcesses(config: BrokerConfig, processes: number, portStep: number): BrokerConfig[] {
  if (processes > budgetedProcesses(config)) {
    throw weirError(
      'INVALID_CONFIG',
      `memory.budget.bytes=${config['memory.budget.bytes']} is too small for ${processes} processes, which share it`,
      `set it to at least ${processes * MEMORY_BUDGET_BYTES_MIN}, or lower --processes`
    )
  }
  const planned = Array.from({ length: processes }, (_, index) => configOf(config, index, portStep))
  rejectCollisions(planned, BOUND)
  rejectCollisions(planned, ADVERTISED)
  return planned
}

function configOf(config: BrokerConfig, index: number, portStep: number): BrokerConfig {
  const nodeId = config['node.id']
  // A host name is no safe default: cloned machines share it, and it changes when a container is re-created.
  const first = { ...config, 'broker.host.id': config['broker.host.id'] || `host-${nodeId}` }
  if (index === 0) return first
  const id = brokerIdOf(nodeId, index)
  if (id > NODE_ID_MAX) {
    throw weirError(
      'INVALID_CONFIG',
      `node.id=${nodeId} gives process ${index} the id ${id}, but the limit is ${NODE_ID_MAX}`,
      'lower node.id or --processes'
    )
  }
  const { 'tls.cert.file': cert, 'tls.key.file': key } = config
  return {
    ...first,
    ...Object.fromEntries([...BOUND, ...ADVERTISED].map((name) => [name, shiftPorts(config, name, index * portStep)])),
    'node.id': id,
    'data.dir': processDir(config['data.dir'], index),
    // A certificate authenticates exactly one broker id.
    'tls.cert.file': cert === '' ? '' : join(dirname(cert), `broker-${id}.pem`),
    'tls.key.file': key === '' || key === cert ? '' : join(dirname(key), `broker-${id}.key`)
  }
}

function shiftPorts(config: BrokerConfig, name: AddressSetting, shift: number): string {
  return config[name].replaceAll(/(?<=:)\d+(?=\s*(,|$))/g, (text) => {
    const port = Number(text) === 0 ? 0 : Number(text) + shift
    if (port <= PORT_MAX) return String(port)
    throw weirError(
      'INVALID_CONFIG',
      `${name}=${config[name]} gives a process the port ${port}, but the limit is ${PORT_MAX}`,
      'lower the port, --port-step or --processes'
    )
  })
}

function rejectCollisions(planned: readonly BrokerConfig[], names: readonly AddressSetting[]): void {
  const uses = planned.flatMap((config) =>
    names.flatMap((name) =>
      [...(readListeners(config[name])?.values() ?? [])].flatMap((address) => {
        const { host, port = 0 } = parseAddress(address) ?? {}
        return port === 0 ? [] : [{ id: config['node.id'], name, address, host, port, isAnyHost: isWildcard(address) }]
      })
    )
  )
  for (const use of uses) {
    const other = uses.find(
      ({ host, id, isAnyHost, port }) => id !== use.id && port === use.port && (isAnyHost || host === use.host)
    )
    const controller = planned[0]!.controllers.find(({ address }) => address === use.address)
    const rival = controller ? `controller ${controller.id}` : other && `${other.name} of broker ${other.id}`
    if (rival === undefined) continue
    throw weirError(
      'INVALID_CONFIG',
      `${use.name} of broker ${use.id} and ${rival} would both use port ${use.port}`,
      'change one of the ports, or --port-step'
    )
  }
}
