// The table of actions, completed with the Kafka APIs and gRPC methods that require each action.

import { ACTIONS, type Action, type ActionName } from '../../src/lib/access/actions.ts'
import { API_OPERATIONS, type ApiOperation, type OperationName } from '../../src/lib/access/operations.ts'
import { methods } from '../../src/lib/rpc/protos.ts'

const NODE_SERVICES = ['brokerLink', 'replica', 'raft'] as const

type ClientService = Exclude<keyof typeof methods, (typeof NODE_SERVICES)[number]>
type ClientMethod = {
  [Service in ClientService]: `${Capitalize<Service>}/${Capitalize<keyof (typeof methods)[Service] & string>}`
}[ClientService]

/** Fails to compile if a gRPC method has no row. The check is here because src/lib/access may not import src/lib/rpc. */
const operations: Readonly<Record<ClientMethod, ApiOperation>> = API_OPERATIONS

function requestsOf(action: ActionName): readonly string[] {
  if (action === 'actAsNode') {
    const nodeMethods = NODE_SERVICES.flatMap((service) => Object.values<{ path: string }>(methods[service]))
    return nodeMethods.map(({ path }) => path.slice(path.lastIndexOf('.') + 1))
  }
  return Object.entries(operations)
    .filter(([, { actions }]) => actions.includes(action))
    .flatMap(([name, { kafka = [] }]) => [...kafka, name])
}

export const PERMISSIONS = (Object.entries(ACTIONS) as [ActionName, Action][]).map(([name, action]) => ({
  ...action,
  name,
  requests: requestsOf(name)
}))

interface ConditionalPermission {
  readonly requests: readonly OperationName[]
  readonly condition: string
  readonly actions: readonly ActionName[]
  /** True if the actions replace those of the request's row in `API_OPERATIONS`. */
  readonly isInstead?: true
  /** The name of the source file that checks the actions. */
  readonly checkedIn: string
}

/** The permissions that a handler checks itself, because they depend on the content of the request. */
export const CONDITIONAL_PERMISSIONS: readonly ConditionalPermission[] = [
  {
    requests: ['Backups/VerifyBackup'],
    condition: 'It names a bucket or an archive (`weir cluster backup verify` with `--from` or `--archive`)',
    actions: ['backUpCluster'],
    checkedIn: 'bucket/backup-service'
  },
  {
    requests: ['Backups/VerifyBackup'],
    condition: "It names topics in this cluster's backup",
    actions: ['describeTopic'],
    checkedIn: 'bucket/backup-service'
  },
  {
    requests: ['Backups/DescribeRestore'],
    condition: 'It names a topic',
    actions: ['describeTopic'],
    isInstead: true,
    checkedIn: 'bucket/backup-service'
  },
  {
    requests: ['Backups/RestoreTopic'],
    condition: 'The original topic no longer exists',
    actions: ['deleteTopic'],
    checkedIn: 'restore/topic-access'
  },
  {
    requests: ['Backups/RestoreTopic'],
    condition: "The ACLs of the new name differ from the original's",
    actions: ['alterCluster'],
    checkedIn: 'restore/topic-access'
  },
  {
    requests: ['Backups/RollbackTopic'],
    condition: 'The topic was deleted after the restore point, and its ACLs have changed',
    actions: ['alterCluster'],
    checkedIn: 'restore/topic-access'
  },
  {
    requests: ['Admin/UndeleteTopic'],
    condition: "The topic's ACLs have changed since its deletion",
    actions: ['alterCluster'],
    checkedIn: 'deleted-topic-service'
  },
  {
    requests: ['Admin/AlterConfigs', 'IncrementalAlterConfigs'],
    condition: 'It names a dead-letter topic',
    actions: ['produce'],
    checkedIn: 'config-service'
  },
  {
    requests: ['Queues/Work'],
    condition: "An option, such as `rateLimit`, changes one of the queue's settings",
    actions: ['alterGroupConfigs'],
    checkedIn: 'work/worker-settings'
  },
  {
    requests: ['Mirrors/CreateMirror', 'Mirrors/UpdateMirror'],
    condition: 'It has `--schema-registry` or `--no-schema-registry`. The permissions must cover `subject:*`',
    actions: ['alterRegistry', 'readSubject', 'writeSubject', 'deleteSubject', 'alterSubjectConfigs'],
    checkedIn: 'mirror-service'
  },
  {
    requests: ['Mirrors/ResumeMirror'],
    condition: 'It has `--accept-gap`',
    actions: ['deleteRecords'],
    checkedIn: 'mirror-service'
  },
  {
    requests: ['Mirrors/DeleteMirror'],
    condition: 'It has `--delete-topics`',
    actions: ['deleteTopic'],
    checkedIn: 'mirror-service'
  }
]
