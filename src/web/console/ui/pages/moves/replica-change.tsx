// Shows how a move changes the replicas of a partition.

import type { TopicPartition } from '../../../api/moves.ts'
import { paths } from '../../paths.ts'

export function PartitionLink({ partition, topic }: TopicPartition) {
  return (
    <a href={paths.topic(topic)}>
      {topic}
      <span class="muted">:{partition}</span>
    </a>
  )
}

export function ReplicaChange({
  after,
  before
}: {
  readonly before: readonly number[]
  readonly after: readonly number[]
}) {
  const chips = (ids: readonly number[], others: readonly number[], tone: string) =>
    ids.map((id) => (
      <span key={id} class={`badge tone-${others.includes(id) ? 'neutral' : tone}`}>
        {id}
      </span>
    ))
  return (
    <span class="replica-change" role="img" aria-label={`From brokers ${before.join(', ')} to ${after.join(', ')}`}>
      {chips(before, after, 'danger')}
      <span class="muted">→</span>
      {chips(after, before, 'ok')}
    </span>
  )
}
