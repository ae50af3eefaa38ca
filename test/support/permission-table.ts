// The table of actions, completed with the Admin methods that require each action.

import { operationOf } from '../../controller/service/admin-operations.ts'
import { ACTIONS, type Action, type ActionName } from '../../src/lib/access/actions.ts'
import { methods } from '../../src/lib/rpc/protos.ts'

export const PERMISSIONS = (Object.entries(ACTIONS) as [ActionName, Action][]).map(([name, action]) => {
  const adminMethods = Object.values(methods.admin)
    .filter(({ path }) => operationOf(path).actions.includes(name))
    .map(({ path }) => path.slice(path.lastIndexOf('.') + 1))
  return { ...action, name, requests: [...action.requests, ...adminMethods] }
})
