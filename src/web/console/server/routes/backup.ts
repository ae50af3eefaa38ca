// The routes that describe the backup, and list, undelete and purge deleted topics.

import { text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { BackupView } from '../../api/backup.ts'
import type { ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf } from '../parameters.ts'

const DELETED_TOPIC = { name: text(249, 1), topicId: text(100, 1) }

export const backupRoutes = new Hono<ConsoleEnv>()
  .get('/backup', async (c) => {
    const { admin } = c.var.weir
    const [{ leftOut, ...backup }, restore] = await Promise.all([admin.describeBackup(), admin.describeRestore()])
    return c.json({ ...pageOf(c, leftOut, { text: ({ topic }) => topic }), backup, restore } satisfies BackupView)
  })
  .get('/deleted-topics', async (c) =>
    c.json(pageOf(c, await c.var.weir.admin.listDeletedTopics(), { text: ({ name }) => name }))
  )
  .post('/deleted-topics/undelete', async (c) => {
    const { name, topicId } = await bodyOf(c, DELETED_TOPIC)
    return c.json(await c.var.weir.admin.undeleteTopic(name, { topicId }))
  })
  .post('/deleted-topics/purge', async (c) => {
    const { name, topicId } = await bodyOf(c, DELETED_TOPIC)
    await c.var.weir.admin.purgeDeletedTopic(name, { topicId })
    return c.json({})
  })
