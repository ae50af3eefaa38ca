// Identifies one instance of an idempotent or transactional producer. A higher epoch fences all lower ones.

export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}
