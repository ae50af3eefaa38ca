// Broker settings for single-machine clusters (`weir up` and test clusters). They make consumer groups start quickly.

export const LOCAL_GROUPS = {
  'group.initial.rebalance.delay.ms': '0',
  // This is long enough for an SDK client on the same machine to reconnect.
  'group.grpc.connection.loss.grace.ms': '100',
  // Use few partitions, because the first consumer group has to wait until their logs have been created.
  'offsets.topic.num.partitions': '6',
  'transaction.state.log.num.partitions': '6'
} as const
