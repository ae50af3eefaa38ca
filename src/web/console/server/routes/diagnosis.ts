// The routes that explain a topic, partition, group, queue or broker, and that check the cluster.

import { badRequest } from '../../../http/server/api-error.ts'
import { integer, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { ExplainSubject } from '../../api/diagnosis.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { queryOf } from '../parameters.ts'

const ID = optional(integer(0, 2 ** 31 - 1))
const GROUP_ID_CHARS_MAX = 32_767

export const diagnosisRoutes = new Hono<ConsoleEnv>()
  .get('/explain', async (c) => c.json(await c.var.weir.admin.explain(subjectOf(c))))
  .get('/doctor', async (c) => c.json(await c.var.weir.admin.doctor()))

function subjectOf(c: ConsoleContext): ExplainSubject {
  const { broker, group, partition, queue, topic } = queryOf(c, {
    topic: optional(text(249, 1)),
    partition: ID,
    group: optional(text(GROUP_ID_CHARS_MAX)),
    queue: optional(text(GROUP_ID_CHARS_MAX, 1)),
    broker: ID
  })
  const subjects = [
    ...(topic === undefined ? [] : [{ topic, partition }]),
    ...(group === undefined ? [] : [{ group }]),
    ...(queue === undefined ? [] : [{ queue }]),
    ...(broker === undefined ? [] : [{ broker }])
  ]
  if (subjects.length !== 1) throw badRequest('expected exactly one of topic, group, queue and broker')
  return subjects[0]!
}
