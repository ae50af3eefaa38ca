// The list of drills: the faults of each, and how long the cluster may be unavailable.

/** The nodes that a drill can choose from: leader and follower of one partition, and the active controller. */
export interface ClusterRoles {
  /** Broker id that leads the partition drawn for this trial. */
  readonly leader: number
  /** Broker id of a follower of that partition. */
  readonly follower: number
  /** Id of the active controller. */
  readonly controller: number
  readonly brokers: readonly number[]
  readonly controllers: readonly number[]
}

export interface FaultAction {
  readonly kind: 'broker' | 'controller'
  readonly id: number
  /** SIGKILL, or SIGSTOP followed by SIGCONT once the cluster serves again. */
  readonly signal: 'SIGKILL' | 'SIGSTOP'
}

export interface DrillScript {
  readonly name: string
  readonly about: string
  /** Limit of the unavailability, p99 over the trials, ms. */
  readonly limitMs: number
  /** Starts the killed nodes again at once. By default they stay down until the cluster has recovered without them. */
  readonly restartFirst?: true
  /** Fills the volume of the brokers instead of killing a process. Measures the time from when it has space again. */
  readonly fillsDisk?: true
  /**
   * A consumer group reads the topic, and a member of it or its coordinator is killed. Measures how long a partition is
   * not read, or not committed.
   */
  readonly strikesGroup?: 'member' | 'coordinator'
  /** A group copies the records to another topic, in transactions: each must be there once. */
  readonly copies?: true
  /** Flips bits in the files of brokers. Measures the time until they are repaired. */
  readonly flipsBits?: true
  /** Cuts a partition leader off from the other brokers, without touching a process. */
  readonly isolatesLeader?: true
  faults(roles: ClusterRoles): readonly FaultAction[]
}

export const DRILLS: readonly DrillScript[] = [
  {
    name: 'kill-leader',
    about: 'kill -9 of the broker that leads a partition',
    limitMs: 800,
    faults: ({ leader }) => [{ kind: 'broker', id: leader, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-follower',
    about: 'kill -9 of a broker that follows a partition',
    limitMs: 800,
    faults: ({ follower }) => [{ kind: 'broker', id: follower, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-controller',
    about: 'kill -9 of the active controller: produce goes on, metadata follows',
    limitMs: 800,
    faults: ({ controller }) => [{ kind: 'controller', id: controller, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-leader-and-controller',
    about: 'kill -9 of a partition leader and of the active controller at once',
    limitMs: 1_000,
    faults: ({ leader, controller }) => [
      { kind: 'controller', id: controller, signal: 'SIGKILL' },
      { kind: 'broker', id: leader, signal: 'SIGKILL' }
    ]
  },
  {
    name: 'pause-leader',
    about: 'SIGSTOP of a partition leader: its sockets stay open and say nothing',
    limitMs: 1_800,
    faults: ({ leader }) => [{ kind: 'broker', id: leader, signal: 'SIGSTOP' }]
  },
  {
    name: 'isolate-leader',
    limitMs: 3_000,
    isolatesLeader: true,
    faults: () => [],
    about: 'packets between a partition leader and the other brokers are dropped: both ways, then each way alone'
  },
  {
    name: 'kill-all',
    about: 'kill -9 of every controller and broker at once, and a start of all of them',
    limitMs: 10_000,
    restartFirst: true,
    faults: ({ brokers, controllers }) => [
      ...controllers.map((id): FaultAction => ({ kind: 'controller', id, signal: 'SIGKILL' })),
      ...brokers.map((id): FaultAction => ({ kind: 'broker', id, signal: 'SIGKILL' }))
    ]
  },
  {
    name: 'disk-full',
    about: 'a full volume: records are refused, all else goes on; time until writes resume',
    limitMs: 5_000,
    fillsDisk: true,
    faults: () => []
  },
  {
    name: 'kill-coordinator',
    about: 'kill -9 of the broker that coordinates a consumer group; time without a commit',
    limitMs: 1_000,
    strikesGroup: 'coordinator',
    faults: () => []
  },
  {
    name: 'transactions',
    copies: true,
    limitMs: 1_000,
    about: 'as kill-leader-and-controller, while a group copies all records in transactions; each must be there once',
    faults: ({ leader, controller }) => [
      { kind: 'controller', id: controller, signal: 'SIGKILL' },
      { kind: 'broker', id: leader, signal: 'SIGKILL' }
    ]
  },
  {
    name: 'group-churn',
    about: 'kill -9 of one member of a consumer group, then a new one; time without a read',
    limitMs: 800,
    strikesGroup: 'member',
    faults: () => []
  },
  {
    name: 'bit-rot',
    about: 'a flipped bit in a replica that then leads; time from its start to the repair',
    limitMs: 30_000,
    flipsBits: true,
    faults: () => []
  }
]
