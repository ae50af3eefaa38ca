// The public types of the SDK that describe brokers and controllers.

export interface BrokerDescription {
  readonly id: number
  readonly address: string
  readonly rack: string
  readonly brokerEpoch: number
  /** starting, active, fenced or draining. */
  readonly state: string
  readonly leads: number
  readonly replicas: number
  readonly metadataOffset: number
  readonly httpAddress: string
  /** host:port for Kafka clients, empty = none. */
  readonly kafkaAddress: string
  /** Its volume has less than `log.min.free.bytes` free: it takes no records. */
  readonly full: boolean
  /** Replicas on it whose log has failed; each comes back by itself once its files can be used. */
  readonly failedReplicas: number
  /** The first 100, of the topics that the caller may see. */
  readonly damaged?: readonly DamagedRange[]
}

/** Records that a broker cannot read from its disk. It fetches them from another replica by itself. */
export interface DamagedRange {
  readonly topic: string
  readonly partition: number
  readonly firstOffset: number
  readonly lastOffset: number
  /** No other replica could help so far: readers get CORRUPT_MESSAGE. */
  readonly noGoodCopy: boolean
}

export interface ControllerDescription {
  readonly id: number
  readonly address: string
  readonly active: boolean
  /** The volume of its data.dir is nearly full: once it is full, the controller takes no changes. */
  readonly nearlyFull: boolean
}

export interface ClusterHealth {
  /** Nodes listen beyond their machines, and everybody who reaches them may do everything. */
  readonly open?: boolean
  readonly topics: number
  readonly partitions: number
  readonly leaderless: number
  readonly underReplicated: number
  readonly underMinIsr: number
  /** Internal topics with a partition that has no leader or is below `min.insync.replicas`. */
  readonly unavailableInternalTopics?: readonly string[]
}

export interface ClusterDescription {
  readonly clusterId: string
  readonly metadataOffset: number
  readonly controllerId: number
  readonly controllerEpoch: number
  readonly brokers: readonly BrokerDescription[]
  readonly controllers: readonly ControllerDescription[]
  readonly health: ClusterHealth
}

export interface QuorumVoter {
  readonly id: number
  readonly address: string
  /** leader, follower, candidate or unknown. */
  readonly role: string
  readonly matchIndex: number
  /** -1 = unknown. */
  readonly lastContactMs: number
  /** True for a follower that does not vote yet, as after a start with an empty data.dir. */
  readonly nonVoting?: boolean | undefined
}

export interface QuorumDescription {
  readonly leaderId: number
  readonly term: number
  readonly commitIndex: number
  readonly voters: readonly QuorumVoter[]
}
