// The table of actions, completed with the Kafka APIs and gRPC methods that require each action.

import { ACTIONS, type Action, type ActionName } from '../../src/lib/access/actions.ts'
import { API_OPERATIONS, type ApiOperation } from '../../src/lib/access/operations.ts'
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
