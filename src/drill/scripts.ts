// Defines the drills: the faults that each one injects, and how long the cluster may be unavailable.

/**
 * The nodes that a drill can target: the leader of one partition, a follower of that partition, and the active
 * controller.
 */
export interface ClusterRoles {
  /** The id of the broker that leads the partition chosen for this trial. */
  readonly leader: number
  /** The id of a broker that hosts a follower replica of the chosen partition. */
  readonly follower: number
  /** The id of the active controller. */
  readonly controller: number
  readonly brokers: readonly number[]
  readonly controllers: readonly number[]
}

export interface FaultAction {
  readonly kind: 'broker' | 'controller'
  readonly id: number
  /** The signal to send. SIGSTOP is followed by SIGCONT once the cluster has recovered. */
  readonly signal: 'SIGKILL' | 'SIGSTOP'
}

export interface DrillScript {
  readonly name: string
  readonly about: string
  /**
   * The limit on how long the cluster may be unavailable after a fault. It applies to the 99th percentile over all
   * trials.
   */
  readonly limitMs: number
  /** Restarts killed nodes immediately. By default, they stay down until the cluster has recovered without them. */
  readonly restartFirst?: true
  /** Fills the brokers' volume instead of killing a process. Measures the recovery time after space is freed. */
  readonly fillsDisk?: true
  /**
   * The process to kill in a consumer group drill. For 'member', the drill measures how long a partition goes without
   * being read. For 'coordinator', it measures how long a partition goes without an offset commit.
   */
  readonly groupTarget?: 'member' | 'coordinator'
  /** Processes the records with queue workers, and kills a worker, a leader and the coordinator in each trial. */
  readonly usesQueue?: true
  /** Copies the records to another topic in transactions, and checks that each record is copied exactly once. */
  readonly copies?: true
  /** Flips bits in the brokers' segment files, and measures the time until the files are repaired. */
  readonly flipsBits?: true
  /** Changes the files of one broker while all nodes are down, and measures the time until its replicas have healed. */
  readonly changesFiles?: true
  /** Disconnects a partition leader from the other brokers without killing any process. */
  readonly isolatesLeader?: true
  /** Sets the clock of one node wrong, and restarts the node with it. */
  readonly shiftsClocks?: true
  /** Starts with one controller, and adds and removes controllers. Measures the longest gap in metadata commits. */
  readonly replacesControllers?: true
  /** Upgrades a cluster of an older release, rolls it back, upgrades it again and finalizes the upgrade. */
  readonly upgrades?: true
  /** Mirrors to a second cluster, and measures the time from the loss of the source until the standby accepts writes. */
  readonly mirrors?: true
  /** Destroys the cluster, and measures the time to restore it from its bucket. */
  readonly restores?: true
  /** Calls the Records service through load balancers, and measures how long publishing stalls after each kill. */
  readonly usesProxy?: true
  /** The number of additional brokers that each trial adds to the cluster and then decommissions. */
  readonly spareBrokers?: number
  faults(roles: ClusterRoles): readonly FaultAction[]
}

export const DRILLS: readonly DrillScript[] = [
  {
    name: 'kill-leader',
    about: 'kill -9 a partition leader',
    limitMs: 800,
    faults: ({ leader }) => [{ kind: 'broker', id: leader, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-follower',
    about: 'kill -9 a partition follower',
    limitMs: 800,
    faults: ({ follower }) => [{ kind: 'broker', id: follower, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-controller',
    about: 'kill -9 the active controller; producing must continue',
    limitMs: 800,
    faults: ({ controller }) => [{ kind: 'controller', id: controller, signal: 'SIGKILL' }]
  },
  {
    name: 'kill-leader-and-controller',
    about: 'kill -9 a partition leader and the active controller at the same time',
    limitMs: 1_000,
    faults: ({ leader, controller }) => [
      { kind: 'controller', id: controller, signal: 'SIGKILL' },
      { kind: 'broker', id: leader, signal: 'SIGKILL' }
    ]
  },
  {
    name: 'pause-leader',
    about: 'suspend a partition leader with SIGSTOP, leaving its connections open',
    limitMs: 1_800,
    faults: ({ leader }) => [{ kind: 'broker', id: leader, signal: 'SIGSTOP' }]
  },
  {
    name: 'isolate-leader',
    limitMs: 3_000,
    isolatesLeader: true,
    faults: () => [],
    about: 'drop packets between a partition leader and the other brokers, in one or both directions'
  },
  {
    name: 'wrong-clock',
    about: "set a broker's or the active controller's clock wrong by up to a year, then kill -9 and restart that node",
    limitMs: 1_000,
    shiftsClocks: true,
    faults: () => []
  },
  {
    name: 'kill-all',
    about: 'kill -9 all controllers and brokers at the same time, then restart them',
    limitMs: 10_000,
    restartFirst: true,
    faults: ({ brokers, controllers }) => [
      ...controllers.map((id): FaultAction => ({ kind: 'controller', id, signal: 'SIGKILL' })),
      ...brokers.map((id): FaultAction => ({ kind: 'broker', id, signal: 'SIGKILL' }))
    ]
  },
  {
    name: 'replace-controllers',
    about: 'go from 1 to 3, 5 and 3 controllers with kills in between, and measure the metadata outage without a kill',
    limitMs: 1_000,
    replacesControllers: true,
    faults: () => []
  },
  {
    name: 'scale-out',
    about:
      'balance from 3 to 5 brokers and decommission back to 3, with kill -9 of a broker and the controller each way',
    limitMs: 1_500,
    spareBrokers: 2,
    faults: () => []
  },
  {
    name: 'disk-full',
    about: 'fill the disk until writes are rejected, and measure the time until writes resume',
    limitMs: 5_000,
    fillsDisk: true,
    faults: () => []
  },
  {
    name: 'kill-coordinator',
    about: 'kill -9 the coordinator of a consumer group, and measure how long offset commits stall',
    limitMs: 1_000,
    groupTarget: 'coordinator',
    faults: () => []
  },
  {
    name: 'transactions',
    copies: true,
    limitMs: 1_000,
    about: 'run kill-leader-and-controller while copying records in transactions, and check exactly-once delivery',
    faults: ({ leader, controller }) => [
      { kind: 'controller', id: controller, signal: 'SIGKILL' },
      { kind: 'broker', id: leader, signal: 'SIGKILL' }
    ]
  },
  {
    name: 'rolling-upgrade',
    about: 'upgrade from the release in --from, roll back, upgrade and finalize, with kills, groups and transactions',
    limitMs: 2_000,
    upgrades: true,
    copies: true,
    groupTarget: 'member',
    faults: () => []
  },
  {
    name: 'group-churn',
    about: 'kill -9 a consumer group member, then add a new one, and measure how long consumption stalls',
    limitMs: 800,
    groupTarget: 'member',
    faults: () => []
  },
  {
    name: 'queue',
    about: "kill -9 a queue's worker, a partition leader and its coordinator, and measure how long jobs stall",
    limitMs: 1_000,
    usesQueue: true,
    faults: () => []
  },
  {
    name: 'bit-rot',
    about: 'flip a bit in a replica that then becomes leader, and measure the time from restart to repair',
    limitMs: 30_000,
    flipsBits: true,
    faults: () => []
  },
  {
    name: 'disk-fault',
    about: 'stop all nodes, then flip, truncate, delete or roll back each kind of file of one broker',
    limitMs: 30_000,
    changesFiles: true,
    faults: () => []
  },
  {
    name: 'mirror',
    about: 'mirror to a standby cluster with kills on both sides, then kill -9 the source and force the promotion',
    limitMs: 5_000,
    mirrors: true,
    faults: () => []
  },
  {
    name: 'restore',
    about: 'destroy every node and disk during transactions, then restore a new cluster from the bucket',
    limitMs: 30_000,
    restores: true,
    faults: () => []
  },
  {
    name: 'publish',
    about: 'publish and subscribe through nginx and HAProxy, with kill -9, graceful restarts and a slow member',
    limitMs: 5_000,
    usesProxy: true,
    faults: () => []
  }
]
