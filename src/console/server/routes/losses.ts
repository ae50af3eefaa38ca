// The routes that list and acknowledge losses of committed records.

import { Hono } from 'hono'

import type { AcknowledgeRequest, DataLoss } from '../../api/losses.ts'
import type { ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, integer, text } from '../parameters.ts'

/** The loss that stands for further deleted topics has -1 as its partition and its epoch. */
const INDEX = integer(-1, 2 ** 31 - 1)

const nameOf = ({ partition, topic }: DataLoss) => `${topic}:${partition}`

export const lossRoutes = new Hono<ConsoleEnv>()
  .get('/losses', async (c) => {
    const { losses } = await c.var.weir.admin.listDataLosses()
    return c.json(pageOf(c, losses, { text: nameOf, sorts: { partition: nameOf } }))
  })
  .post('/losses/acknowledge', async (c) => {
    const loss: AcknowledgeRequest = await bodyOf(c, { topic: text(249, 1), partition: INDEX, leaderEpoch: INDEX })
    return c.json(await c.var.weir.admin.acknowledgeDataLosses(loss))
  })
