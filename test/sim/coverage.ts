// Rare states that a run of many seeds must reach. Each is counted; one that is never reached shows that the simulator
// no longer tests it.

/** Log messages of the production code that mark a rare state, word for word. */
const LOGGED = [
  'truncated torn log tail during recovery',
  'truncating log that diverges from the leader',
  'replication stream lost',
  'controller rejected ISR proposal',
  'followers are lagging, proposing to shrink the ISR',
  'fencing broker',
  'controller rejected broker registration',
  'controller is not responding to heartbeats, trying another',
  'gap in the metadata feed, reconnecting',
  'controller stalled, extending broker sessions',
  'partition log is offline',
  'renaming stray partition directory',
  'checkpoint failed',
  'wrote metadata snapshot',
  'no longer the active controller',
  'low disk space, rejecting produce requests',
  'low disk space, pausing replication of partition',
  'log compacted',
  'data loss detected: flushed records are missing from this disk',
  'truncating committed records from this replica',
  'found corrupt records on disk',
  'repaired corrupt records',
  'brokers cannot reach each other',
  "replica cannot resume from the leader's compacted log, rebuilding it"
] as const

/** Rare states that the checkers observe. */
const OBSERVED = [
  'two controllers believe that they lead',
  'a term passes without a leader',
  'an emptied controller may vote again',
  'a controller continues from the snapshot of another',
  'a request is repeated after it was carried out',
  'a process is killed while it starts',
  'a process is killed while it stops',
  'a topic is created again',
  'two brokers believe that they lead a partition',
  'a partition has no leader',
  'a leader is elected from an ISR of two',
  'a leader begins with records that are not replicated yet',
  'the high watermark moves while the ISR is changed',
  'the ISR is too small for acks=all',
  'a deposed leader still waits for acknowledgements',
  'leadership moves although the old leader is in sync',
  'a log is truncated twice in one leader epoch',
  'a partition may lose acknowledged records',
  'a repeated batch is in the log once',
  'a record is in the log although its send failed',
  'a record with acks=1 is lost with its leader',
  'a replica is removed from a partition',
  'a commit of a former generation is refused',
  'a producer is fenced by another one',
  'a transaction fails, and its input comes again',
  'a transaction commits after it has read others',
  'a late end of a transaction is refused'
] as const

const RARE_STATES = [...LOGGED, ...OBSERVED] as const
export type RareState = (typeof RARE_STATES)[number]

export class Coverage {
  readonly counts: Readonly<Record<string, number>>
  readonly #counts: Record<string, number>

  constructor() {
    this.#counts = Object.fromEntries(RARE_STATES.map((state) => [state, 0]))
    this.counts = this.#counts
  }

  reached(state: RareState): void {
    this.#counts[state]!++
  }

  /** Counts a log message of a node if it is one of the rare states. */
  countLogLine(text: string): void {
    if (Object.hasOwn(this.#counts, text)) this.#counts[text]!++
  }
}
