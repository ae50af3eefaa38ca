// The routes that list and acknowledge losses of committed records.

import { partitionName } from '../../../../lib/base/topic-partition.ts'
import { integer, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { AcknowledgeRequest } from '../../api/losses.ts'
import type { ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf } from '../parameters.ts'

/** The loss that stands for further deleted topics has -1 as its partition and its epoch. */
const INDEX = integer(-1, 2 ** 31 - 1)

export const lossRoutes = new Hono<ConsoleEnv>()
  .get('/losses', async (c) => {
    const { losses } = await c.var.weir.admin.listDataLosses()
    return c.json(pageOf(c, losses, { text: partitionName, sorts: { partition: partitionName } }))
  })
  .post('/losses/acknowledge', async (c) => {
    const loss: AcknowledgeRequest = await bodyOf(c, { topic: text(249, 1), partition: INDEX, leaderEpoch: INDEX })
    return c.json(await c.var.weir.admin.acknowledgeDataLosses(loss))
  })
