// Identifies one partition of a topic. The SDK exports the type.

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export function partitionName({ partition, topic }: TopicPartition): string {
  return `${topic}:${partition}`
}
