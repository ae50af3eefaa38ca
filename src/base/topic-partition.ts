// Identifies one partition of a topic. The SDK exports this type.

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}
