// The routes that list, describe and abort transactions.

import type { TransactionListing } from '../../../../client/types.ts'
import { ApiError } from '../../../http/server/api-error.ts'
import { boolean, integer, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { TransactionDetail, TransactionList } from '../../api/transactions.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'

const ID = text(32_767)

export const transactionRoutes = new Hono<ConsoleEnv>()
  .get('/transactions', async (c) => {
    const query = queryOf(c, { open: optional(boolean, false) })
    const all = (await c.var.weir.admin.listTransactions()).map((one) => withAge(c, one))
    const open = all.filter(({ openMs }) => openMs !== undefined)
    const page = pageOf(c, query.open ? open : all, {
      text: ({ producerId, transactionalId }) => `${transactionalId} ${producerId}`,
      sorts: {
        id: ({ transactionalId }) => transactionalId,
        state: ({ state }) => state,
        producer: ({ producerId }) => producerId,
        age: ({ openMs }) => openMs
      }
    })
    return c.json({ ...page, ids: all.length, open: open.length } satisfies TransactionList)
  })
  .get('/transaction', async (c) => {
    const { partitions, ...found } = await c.var.weir.admin.describeTransaction(queryOf(c, { id: ID }).id)
    const nameOf = ({ partition, topic }: (typeof partitions)[number]) => `${topic}:${partition}`
    const page = pageOf(c, partitions, { text: nameOf, sorts: { partition: nameOf } })
    return c.json({ ...withAge(c, found), ...page, partitions: partitions.length } satisfies TransactionDetail)
  })
  .post('/transaction/abort', async (c) => {
    const { admin } = c.var.weir
    const { id, startTime } = await bodyOf(c, { id: ID, startTime: integer() })
    // An abort fences the producer, so it must not hit one that has recovered while the user was reading the dialog.
    const current = await admin.describeTransaction(id)
    if (current.state !== 'Ongoing' || current.startTime !== startTime) {
      throw new ApiError(409, 'INVALID_TXN_STATE', 'this transaction is no longer open, so nothing was aborted')
    }
    await admin.abortTransaction(id)
    return c.json({})
  })

function withAge<T extends TransactionListing>(c: ConsoleContext, transaction: T) {
  const { startTime } = transaction
  return { ...transaction, openMs: startTime < 0 ? undefined : Math.max(c.env.clock.wallMs() - startTime, 0) }
}
