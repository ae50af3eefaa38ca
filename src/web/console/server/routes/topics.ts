// The routes that list, describe, create, extend and delete topics.

import { groupByKey } from '../../../../lib/base/maps.ts'
import type { PartitionDescription, TopicDescription } from '../../../../client/types.ts'
import { ApiError } from '../../../http/server/api-error.ts'
import { dictionaryOf, integer, oneOf, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { Page } from '../../api/responses.ts'
import type { PartitionRow, TopicCondition, TopicList, TopicRow, TopicSummary } from '../../api/topics.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { recentTopicSizes, type TopicUsage } from '../disk-usage.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { recentRecordCounts } from '../record-counts.ts'

const TOPIC_NAME = text(249, 1)
const COUNT = integer(1, 2 ** 31 - 1)
const HEALTHY_RANK = 2

const nameOf = (c: ConsoleContext) => TOPIC_NAME(c.req.param('name'), 'the topic name', true)

export const topicRoutes = new Hono<ConsoleEnv>()
  .get('/topics', async (c) => {
    const { show } = queryOf(c, { show: optional(oneOf('user', 'unhealthy', 'internal'), 'user') })
    const rows = await listTopics(c)
    const filtered = {
      user: rows.filter(({ internal }) => !internal),
      unhealthy: rows.filter((row) => statusRank(row) < HEALTHY_RANK),
      internal: rows.filter(({ internal }) => internal)
    }
    const page = pageOf(c, filtered[show], {
      text: ({ name }) => name,
      sorts: {
        name: ({ name }) => name,
        status: statusRank,
        partitions: ({ partitions }) => partitions,
        replicas: ({ replicationFactor }) => replicationFactor,
        size: ({ sizeBytes }) => sizeBytes
      }
    })
    const counts = {
      user: filtered.user.length,
      unhealthy: filtered.unhealthy.length,
      internal: filtered.internal.length
    }
    const records = await recentRecordCounts(c, page.items)
    const items = page.items.map((row, index) => ({ ...row, records: records[index] }))
    return c.json({ ...page, items, counts } satisfies TopicList)
  })
  .post('/topics', async (c) => {
    const { name, partitions, replicationFactor, configs } = await bodyOf(c, {
      name: TOPIC_NAME,
      partitions: optional(COUNT),
      replicationFactor: optional(COUNT),
      configs: optional(dictionaryOf(text(), 100), {})
    })
    const created = await c.var.weir.admin.createTopic({
      name,
      configs,
      ...(partitions !== undefined && { partitions }),
      ...(replicationFactor !== undefined && { replicationFactor })
    })
    return c.json(created, 201)
  })
  .get('/topics/:name', async (c) => {
    const { admin } = c.var.weir
    const name = nameOf(c)
    const [topic, sizes] = await Promise.all([admin.describeTopic(name), recentTopicSizes(c)])
    const { internal, mirror, partitions, topicId } = topic
    // During a move, the replicas include the new ones, which do not count toward the replication factor.
    const listed = partitions.every(isFullyInSync) ? [] : await admin.listTopics()
    const [records] = await recentRecordCounts(c, [topic])
    const tier = topic.configs['remote.storage.enable'] === 'true' ? await admin.describeTier(name) : []
    return c.json({
      topicId,
      remoteBytes: tier.length < partitions.length ? undefined : tier.reduce((sum, one) => sum + one.remoteBytes, 0),
      records,
      internal,
      mirror,
      partitions: partitions.length,
      replicationFactor:
        listed.find((one) => one.topicId === topicId)?.replicationFactor ??
        partitions.reduce((min, { replicas }) => Math.min(min, replicas.length), Infinity),
      ...conditionOf(await unhealthyPartitions(c, topic), sizes?.get(name))
    } satisfies TopicSummary)
  })
  .delete('/topics/:name', async (c) => {
    const { admin } = c.var.weir
    const { topicId } = queryOf(c, { topicId: optional(text()) })
    const name = nameOf(c)
    if (topicId !== undefined && (await admin.describeTopic(name)).topicId !== topicId) {
      const message = `topic ${name} has been deleted and created again in the meantime, so the new one was kept`
      throw new ApiError(409, 'INCONSISTENT_TOPIC_ID', message)
    }
    await admin.deleteTopic(name)
    return c.json({})
  })
  .put('/topics/:name/partitions', async (c) => {
    const { total } = await bodyOf(c, { total: COUNT })
    await c.var.weir.admin.addPartitions(nameOf(c), total)
    return c.json({})
  })
  .get('/topics/:name/partitions', async (c) => c.json(await listPartitions(c)))

function statusRank({ leaderless, rejectsWrites, underReplicated }: TopicCondition): number {
  return leaderless > 0 || rejectsWrites === true ? 0 : underReplicated > 0 ? 1 : HEALTHY_RANK
}

function isFullyInSync({ isr, leader, replicas }: PartitionDescription): boolean {
  return leader >= 0 && isr.length === replicas.length
}

/** Only the controller can tell a replica that has fallen behind from one that a move is still copying. */
async function unhealthyPartitions(c: ConsoleContext, { name, partitions }: TopicDescription) {
  return partitions.every(isFullyInSync) ? [] : await c.var.weir.admin.listPartitions([name], true)
}

function conditionOf(unhealthy: readonly PartitionDescription[], usage: TopicUsage | undefined): TopicCondition {
  const leaderless = unhealthy.filter(({ leader }) => leader < 0).length
  // The size would leave out the partitions whose brokers are all down.
  return {
    leaderless,
    underReplicated: unhealthy.length - leaderless,
    sizeBytes: leaderless > 0 ? undefined : usage?.sizeBytes,
    ...(usage?.rejectsWrites === true && { rejectsWrites: true })
  }
}

async function listTopics(c: ConsoleContext): Promise<TopicRow[]> {
  const { admin } = c.var.weir
  const [topics, unhealthy, sizes] = await Promise.all([
    admin.listTopics(),
    admin.listPartitions([], true),
    recentTopicSizes(c)
  ])
  const byTopic = groupByKey(unhealthy, ({ topic }) => topic)
  return topics.map((topic) => ({
    ...topic,
    ...conditionOf(byTopic.get(topic.name) ?? [], sizes?.get(topic.name))
  }))
}

/** Asks the brokers only for the replicas on the requested page. `q` selects one partition by its number. */
async function listPartitions(c: ConsoleContext): Promise<Page<PartitionRow>> {
  const { admin } = c.var.weir
  const name = nameOf(c)
  const { q, show } = queryOf(c, { q: optional(text(), ''), show: optional(oneOf('all', 'unhealthy'), 'all') })
  const topic = await admin.describeTopic(name)
  const unhealthy = (await unhealthyPartitions(c, topic)).map(({ partition }) => partition)
  const all = show === 'all' ? topic.partitions.map(({ partition }) => partition) : unhealthy
  const { items, total } = pageOf(c, q.trim() === '' ? all : all.filter((partition) => partition === Number(q)))
  const described = items.length === 0 ? [] : await admin.describeReplicas(name, items)
  const rows = described.map((partition) => ({
    ...partition,
    moving: !isFullyInSync(topic.partitions[partition.partition]!) && !unhealthy.includes(partition.partition),
    replicas: partition.replicas.map((replica) => ({ ...replica, error: replica.error?.message }))
  }))
  return { items: rows, total }
}
