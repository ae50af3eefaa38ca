// Determines the cause that the history records for a command.

import type { HistoryCause } from '../../src/base/history-kinds.ts'
import { DISK_FAULT_LEVEL } from '../../src/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { Command, CommandKind, CommandOf } from '../state/commands.ts'
import type { Origin } from './events.ts'

const DISCONNECTIONS_MAX = 10

/** The cause of each command, unless its submitter names another one. Undefined if the command is not recorded. */
const CAUSES: Readonly<Record<CommandKind, HistoryCause | undefined>> = {
  formCluster: 'bootstrap',
  finalizeUpgrade: 'admin-request',
  acknowledgeDataLosses: 'admin-request',
  createTopics: 'admin-request',
  deleteTopics: 'admin-request',
  addPartitions: 'admin-request',
  alterConfigs: 'admin-request',
  publishBrokerFile: 'config-file',
  registerBroker: 'broker-started',
  unregisterBroker: 'admin-request',
  fenceBroker: 'broker-fenced',
  unfenceBroker: 'broker-ready',
  drainBroker: 'drain',
  resumeBroker: 'admin-request',
  alterPartition: 'follower-caught-up',
  electLeaders: 'preferred-election',
  rebalanceLeaders: 'preferred-election',
  movePartitions: 'move',
  startQueuedMoves: 'move',
  applyPlannedMoves: 'balance',
  decommissionBroker: 'decommission',
  allocateProducerIds: undefined,
  failReplicas: 'log-failed',
  avoidFaultyDisks: 'log-failed',
  alterUsers: 'admin-request',
  createAcls: 'admin-request',
  deleteAcls: 'admin-request',
  alterQuotas: 'admin-request',
  electNewestLogs: 'quorum-recovery',
  electUncleanLeader: 'unclean-election',
  abandonConflicts: 'log-failed',
  reportMissingRecords: 'log-failed',
  avoidDisconnections: 'disconnection',
  removeFencedPeers: 'broker-fenced',
  recordChange: 'admin-request'
}

/** Returns the origin of a command that is evaluated against `image`. `known` is what only its submitter knows. */
export function originOf(image: MetadataImage, command: Command, known: Partial<Origin>): Origin | undefined {
  const cause = CAUSES[command.kind]
  return cause === undefined ? undefined : { cause, ...detailsOf(image, command), ...known }
}

function detailsOf(image: MetadataImage, command: Command): Partial<Origin> {
  if (command.kind === 'registerBroker') return { cause: registrationCause(image, command), broker: command.brokerId }
  if (command.kind === 'electLeaders') return command.unclean ? { cause: 'unclean-election' } : {}
  if (command.kind === 'reportMissingRecords' && image.featureLevel >= DISK_FAULT_LEVEL) {
    return { cause: 'log-conflict', broker: command.brokerId }
  }
  if (command.kind === 'avoidFaultyDisks') return diskFaultOrigin(image, command)
  if (command.kind === 'avoidDisconnections') {
    const pairs = [...command.disconnections].flatMap(([id, peers]) =>
      peers.filter((peer) => id < peer).map((peer) => `${id} and ${peer}`)
    )
    const more = pairs.length > DISCONNECTIONS_MAX ? ['others'] : []
    return { detail: [...pairs.slice(0, DISCONNECTIONS_MAX), ...more].join(', ') }
  }
  // In these two commands, `brokerId` is a healthy broker and not the one whose state causes the change.
  if (command.kind === 'alterPartition' || command.kind === 'removeFencedPeers') return {}
  return 'brokerId' in command ? { broker: command.brokerId } : {}
}

function diskFaultOrigin(image: MetadataImage, { cause, faulty }: CommandOf<'avoidFaultyDisks'>): Partial<Origin> {
  if (cause !== 'disk-hung') return { cause }
  // Release 0.3 cannot list an event whose cause it does not know.
  if (image.featureLevel < DISK_FAULT_LEVEL) return { cause: 'log-failed', broker: faulty[0]!.brokerId }
  return { cause, detail: faulty.map(({ brokerId }) => brokerId).join(' or ') }
}

function registrationCause(image: MetadataImage, { brokerId, directoryId }: CommandOf<'registerBroker'>): HistoryCause {
  const before = image.brokers.get(brokerId)
  if (before === undefined) return 'broker-started'
  return before.directoryId === directoryId ? 'broker-restarted' : 'data-directory-replaced'
}
