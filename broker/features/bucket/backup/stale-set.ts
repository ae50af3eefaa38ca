// Pure rules for a partial point: which partitions must stay as they were in the previous point.

import { groupByKey } from '../../../../src/lib/base/maps.ts'
import type { LogChange } from '../../../../src/lib/rpc/messages.ts'

export interface PartitionFacts {
  /** See `partitionName`. */
  readonly name: string
  readonly role: 'records' | 'groups' | 'dead-jobs' | 'transactions'
  /** True if its upload has not reached the cut. */
  readonly hasFailed: boolean
  /** The source from which a mirror may have copied records into it since the previous point. */
  readonly mirror: string | undefined
  readonly change: LogChange
}

/** Transactions refer to topics by name. */
export function partitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

/** Disjoint groups of partition names. */
export class Links {
  readonly #groups = new Map<string, Set<string>>()

  get groups(): ReadonlySet<string>[] {
    return [...new Set(this.#groups.values())]
  }

  join(names: readonly string[]): void {
    const groups = new Set(names.map((name) => this.#groups.get(name) ?? new Set([name])))
    const [largest, ...others] = [...groups].sort((a, b) => b.size - a.size)
    for (const name of [...names, ...others.flatMap((group) => [...group])]) this.#groups.set(name, largest!.add(name))
  }
}

/**
 * Returns the names of the stale partitions. A partition of the transaction log is among them if the point may lack one
 * of its commits, so that the next partial point reads them again. For `isHeld`, see `Attempt`.
 */
export function findStale(partitions: readonly PartitionFacts[], isHeld: boolean): ReadonlySet<string> {
  const logs = partitions.filter(({ role }) => role === 'transactions')
  const others = partitions.filter(({ role }) => role !== 'transactions')
  const changed = others.filter(({ change }) => !change.isUnchanged)
  const marked = changed.filter(({ change }) => !change.lacksMarkers)
  const stale = new Set(namesOf(others.filter(({ hasFailed }) => hasFailed)))
  const add = (names: Iterable<string>) => {
    for (const name of names) stale.add(name)
  }
  const links = new Links()
  const knowsCommits = isHeld && logs.every(({ change }) => change.hasAllCommits)
  // Deleted and excluded topics connect nothing.
  const linkable = new Set(namesOf(changed))
  if (knowsCommits) {
    for (const commit of logs.flatMap(({ change }) => change.commits))
      links.join(commit.partitions.filter((name) => linkable.has(name)))
  } else if (isHeld) links.join(namesOf(marked))
  else add(namesOf(marked))
  // The commits of a mirror's source are in no transaction log here.
  for (const [mirror, copies] of groupByKey(marked, (one) => one.mirror))
    if (mirror !== undefined) links.join(namesOf(copies))
  const spread = () => {
    for (const group of links.groups) if ([...group].some((name) => stale.has(name))) add(group)
  }
  spread()
  // A queue's state refers to the records of its dead jobs by offset.
  if (changed.some(({ name, role }) => role === 'dead-jobs' && stale.has(name))) {
    add(namesOf(changed.filter(({ role }) => role === 'groups')))
    spread()
  }
  const lacksCommit = ({ change }: PartitionFacts) =>
    change.commits.some((commit) => commit.partitions.some((name) => stale.has(name)))
  add(namesOf(logs.filter((log) => !knowsCommits || log.hasFailed || lacksCommit(log))))
  return stale
}

function namesOf(partitions: readonly PartitionFacts[]): string[] {
  return partitions.map(({ name }) => name)
}
