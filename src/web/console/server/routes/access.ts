// The routes for users, ACLs and quotas.

import { canonicalHost, userPrincipal } from '../../../../lib/base/principal.ts'
import type { Acl, QuotaEntity } from '../../../../client/types.ts'
import { ApiError, badRequest, notFound } from '../../../http/server/api-error.ts'
import { dictionaryOf, listOf, nullable, number, object, oneOf, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'

/** An empty field of an ACL filter would match every value, and so delete more than one ACL. */
const NAME = text(1_024, 1)
const RULE = {
  principal: NAME,
  permission: oneOf('ALLOW', 'DENY'),
  resourceType: NAME,
  resourceName: NAME,
  patternType: oneOf('LITERAL', 'PREFIXED'),
  host: NAME
}
const ENTITY_NAME = optional(nullable(NAME))
const OPERATIONS_MAX = 20

const resourceOf = ({ resourceName, resourceType }: Acl) => `${resourceType} ${resourceName}`
const entityText = ({ clientId, ip, user }: QuotaEntity) => [user, clientId, ip].join(' ')

export const accessRoutes = new Hono<ConsoleEnv>()
  .get('/permissions', async (c) => {
    const { name } = queryOf(c, { name: optional(text(), '') })
    return c.json(
      await c.env.listPermissions(userPrincipal(c.var.user ?? 'ANONYMOUS', canonicalHost(c.env.peer)), name)
    )
  })
  .get('/users', async (c) => {
    const users = await c.var.weir.admin.listUsers()
    return c.json(pageOf(c, users, { text: ({ name }) => name, sorts: { name: ({ name }) => name } }))
  })
  .post('/users', (c) => setUser(c, { isNew: true }))
  .put('/users', (c) => setUser(c, { isNew: false }))
  .delete('/users', async (c) => {
    await c.var.weir.admin.removeUser((await bodyOf(c, { name: NAME })).name)
    return c.json({})
  })
  .get('/acls', async (c) =>
    c.json(
      pageOf(c, await c.var.weir.admin.listAcls(), {
        text: (acl) => `${acl.principal} ${acl.permission} ${acl.operation} ${resourceOf(acl)} ${acl.host}`,
        sorts: {
          principal: (acl) => `${acl.principal} ${resourceOf(acl)} ${acl.operation}`,
          resource: resourceOf,
          operation: ({ operation }) => operation,
          permission: ({ permission }) => permission
        }
      })
    )
  )
  .post('/acls', async (c) => {
    const { operations, ...rule } = await bodyOf(c, { ...RULE, operations: listOf(NAME, OPERATIONS_MAX) })
    if (operations.length === 0) throw badRequest('operations is empty: expected at least one operation')
    await c.var.weir.admin.addAcls(operations.map((operation) => ({ ...rule, operation })))
    return c.json({})
  })
  .delete('/acls', async (c) => {
    const removed = await c.var.weir.admin.removeAcls(await bodyOf(c, { ...RULE, operation: NAME }))
    if (removed.length === 0) throw notFound('this ACL does not exist')
    return c.json({})
  })
  .get('/acls/explanation', async (c) => {
    const fields = {
      principal: NAME,
      operation: NAME,
      resourceType: NAME,
      resourceName: NAME,
      host: optional(NAME, '')
    }
    return c.json(await c.var.weir.admin.explainAccess(queryOf(c, fields)))
  })
  .get('/quotas', async (c) =>
    c.json(
      pageOf(c, await c.var.weir.admin.listQuotas(), {
        text: ({ entity }) => entityText(entity),
        sorts: { entity: ({ entity }) => entityText(entity) }
      })
    )
  )
  .put('/quotas', async (c) => {
    const { entity, limits } = await bodyOf(c, {
      entity: object({ user: ENTITY_NAME, clientId: ENTITY_NAME, ip: ENTITY_NAME }),
      limits: dictionaryOf(nullable(number(0, Number.MAX_SAFE_INTEGER)))
    })
    const given = Object.fromEntries(Object.entries(entity).filter(([, name]) => name !== undefined))
    await c.var.weir.admin.setQuota(given, limits)
    return c.json({})
  })

/** The cluster has one operation for both cases. The check keeps "create" from replacing somebody's password. */
async function setUser(c: ConsoleContext, { isNew }: { readonly isNew: boolean }) {
  const { admin } = c.var.weir
  const { name, password } = await bodyOf(c, { name: NAME, password: text(4_096, 1) })
  const exists = (await admin.listUsers()).some((user) => user.name === name)
  if (isNew && exists) throw new ApiError(409, 'DUPLICATE_RESOURCE', `user ${JSON.stringify(name)} already exists`)
  if (!isNew && !exists) throw notFound(`user ${JSON.stringify(name)} does not exist`)
  await admin.setUser(name, password)
  return c.json({})
}
