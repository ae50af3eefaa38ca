// Kafka's `simple` assignor for members with the same subscription. Each partition goes to ceil(members / partitions)
// members, the members' partition counts differ by at most one, and within these rules members keep their partitions.

/**
 * Partitions are numbered from 0 to `partitionCount - 1`. `current` has the partitions of each member, and the result
 * has their new partitions in the same order of members.
 */
export function assignSimply(current: readonly (readonly number[])[], partitionCount: number): number[][] {
  const assigned = current.map((): number[] => [])
  if (partitionCount === 0 || current.length === 0) return assigned
  const sharing = Math.ceil(current.length / partitionCount)
  const quota = Math.floor((partitionCount * sharing) / current.length)
  const vacancies = new Int32Array(partitionCount).fill(sharing)
  let extras = partitionCount * sharing - quota * current.length

  const keep = (member: number, max: number): void => {
    const kept = assigned[member]!
    const owned = current[member]!
    for (let at = owned.indexOf(kept.at(-1) ?? -1) + 1; at < owned.length && kept.length < max; at++) {
      const partition = owned[at]!
      if (vacancies[partition] === 0) continue
      vacancies[partition]!--
      kept.push(partition)
    }
  }
  for (const member of assigned.keys()) keep(member, quota)
  for (let member = 0; member < assigned.length && extras > 0; member++) {
    keep(member, quota + 1)
    if (assigned[member]!.length > quota) extras--
  }

  const open: number[] = []
  for (let partition = partitionCount - 1; partition >= 0; partition--) {
    for (let left = vacancies[partition]!; left > 0; left--) open.push(partition)
  }
  // If partitions are shared, the quota is 1, so this cannot give a member the same partition twice.
  for (const partitions of assigned) while (partitions.length < quota) partitions.push(open.pop()!)
  const candidates = assigned.filter(({ length }) => length === quota)
  for (const partition of open) {
    const at = candidates.findLastIndex((partitions) => sharing === 1 || partitions[0] !== partition)
    candidates.splice(at, 1)[0]!.push(partition)
  }
  return assigned
}
