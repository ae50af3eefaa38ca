// The routes that list and cancel partition moves, and that plan and start balancing.

import { partitionName } from '../../../../lib/base/topic-partition.ts'
import { cancelMoves } from '../../../../client/admin/move-cancellation.ts'
import { summarizeMoves } from '../../../../client/admin/move-summary.ts'
import type { MovePlan, PartitionMove, StalledMoves } from '../../../../client/types.ts'
import { badRequest } from '../../../http/server/api-error.ts'
import { boolean, integer, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { BalancePlan, CancelResult, MoveList } from '../../api/moves.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf } from '../parameters.ts'

export const moveRoutes = new Hono<ConsoleEnv>()
  .get('/moves', async (c) => {
    const moves = await c.var.weir.admin.listMoves()
    const page = pageOf(c, moves, {
      text: partitionName,
      sorts: {
        partition: partitionName,
        state: ({ queued, stall }) => (queued === true ? 2 : stall === undefined ? 1 : 0),
        remaining: ({ progress }) => progress?.remainingBytes
      }
    })
    return c.json({ ...page, summary: summarizeMoves(moves), stalls: stallsOf(moves) } satisfies MoveList)
  })
  .post('/moves/cancel', async (c) => {
    const { admin } = c.var.weir
    const { all, partition, topic } = await bodyOf(c, {
      all: optional(boolean, false),
      topic: optional(text(249, 1)),
      partition: optional(integer(0, 2 ** 31 - 1))
    })
    const isOne = topic !== undefined && partition !== undefined
    if (all ? topic !== undefined || partition !== undefined : !isOne)
      throw badRequest('expected either all, or topic and partition')
    const { canceled, failed } = await cancelMoves(admin, isOne ? [{ topic, partition }] : await admin.listMoves())
    if (failed[0]?.error !== undefined) throw failed[0].error
    return c.json({ canceled: canceled.length } satisfies CancelResult)
  })
  .get('/balance', async (c) => c.json(pagedPlan(c, await c.var.weir.admin.planBalance())))
  .post('/balance', async (c) => {
    await bodyOf(c, {})
    return c.json(pagedPlan(c, await c.var.weir.admin.executeBalance()))
  })

function stallsOf(moves: readonly PartitionMove[]): readonly StalledMoves[] {
  const stalls = new Map<string, StalledMoves>()
  for (const { stall } of moves) {
    if (stall !== undefined) stalls.set(stall.reason, { ...stall, moves: (stalls.get(stall.reason)?.moves ?? 0) + 1 })
  }
  return [...stalls.values()]
}

function pagedPlan(c: ConsoleContext, { moves, ...plan }: MovePlan): BalancePlan {
  return {
    ...plan,
    ...pageOf(c, moves, { text: partitionName, sorts: { partition: partitionName, size: (one) => one.sizeBytes } })
  }
}
