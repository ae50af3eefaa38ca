// Settings of brokers in clusters on one machine, `weir up` and those of tests, where the first group must not wait.

export const LOCAL_GROUPS = {
  'group.initial.rebalance.delay.ms': '0',
  // Enough for an SDK client on this machine to reconnect.
  'group.grpc.connection.loss.grace.ms': '100',
  // Each is a log on every broker, made while the first group waits.
  'offsets.topic.num.partitions': '6',
  'transaction.state.log.num.partitions': '6'
} as const
