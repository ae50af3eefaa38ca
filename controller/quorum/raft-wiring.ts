// Creates the Raft components of a controller and connects them to each other.

import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import type { ControllerConfig, NodeAddress } from '../../src/lib/config/keys.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { initialVoters, membersOf } from './quorum-members.ts'
import { RaftDriver, type StateMachine } from './raft-driver.ts'
import { RaftKeepAlive } from './raft-keep-alive.ts'
import { RaftTransport } from './raft-transport.ts'
import { RecoveryGate } from './recovery-gate.ts'
import type { RaftStore } from '../store/raft-store.ts'
import type { Timekeeper } from '../time/timekeeper.ts'

/** Creates the Raft driver and wires it to a new transport, keep-alive sender and recovery gate. */
export function connectRaft(
  config: ControllerConfig,
  ports: Ports,
  {
    configured,
    isNearlyFull,
    machine,
    store,
    timekeeper
  }: {
    readonly store: RaftStore
    readonly machine: StateMachine
    /** Returns the value of `controllers`. */
    readonly configured: () => readonly NodeAddress[]
    readonly isNearlyFull: () => boolean
    readonly timekeeper: Timekeeper
  }
) {
  const { clock, die, logger, metrics, network, timers } = ports
  const nodeId = config['node.id']
  const voters = initialVoters(config, store)
  const members = () => membersOf(driver.raft.membership, configured())
  const heartbeatIntervalMs = config['raft.heartbeat.interval.ms']
  const recovery: RecoveryGate = new RecoveryGate({ store, logger, status: () => driver.status(), die })
  const transport: RaftTransport = new RaftTransport({
    nodeId,
    clusterId: config['cluster.id'],
    voters,
    clock,
    network,
    recovery,
    logger,
    die,
    raft: () => driver.raft,
    addressOf: (id) => members().find((member) => member.id === id)?.address ?? '',
    isNearlyFull,
    timekeeper,
    receive: (messages) => {
      const isOlderRelease = (transport.releaseOf(messages[0]!.from)?.featureLevel ?? 0) < FEATURE_LEVELS.diskFaults
      if (isOlderRelease) driver.skipSurvey()
      driver.step(messages)
    },
    unreachable: (id) => {
      driver.unreachable(id)
    },
    connectionLost: (id) => {
      driver.connectionLost(id)
    },
    snapshotSent: (id, ok) => {
      driver.snapshotSent(id, ok)
    }
  })
  const keepAlive: RaftKeepAlive = new RaftKeepAlive({
    nodeId,
    clock,
    heartbeatIntervalMs,
    raft: () => driver.raft,
    durableTerm: () => store.saved.term,
    send: (messages) => {
      transport.send(messages)
    }
  })
  const driver: RaftDriver = new RaftDriver(
    {
      nodeId,
      voters,
      addresses: new Map(configured().map(({ id, address }) => [id, address])),
      join: config['quorum.join'],
      timers,
      random: ports.random.fork('raft'),
      logger,
      metrics,
      store,
      heartbeatIntervalMs,
      die,
      electionTimeoutMs: config['raft.election.timeout.ms'],
      recoveryTimeoutMs: config['raft.recovery.timeout.ms'],
      get snapshotBytes() {
        return config['raft.snapshot.bytes']
      },
      get snapshotEntries() {
        return config['raft.snapshot.entries']
      },
      send: (messages) => {
        keepAlive.sent(messages)
        transport.send(messages)
      }
    },
    machine
  )
  return { driver, keepAlive, members, recovery, transport }
}
