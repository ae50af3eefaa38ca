// Draws the log of a replica as a bar: the committed records, the uncommitted ones, and those that it still lacks.

import type { PartitionRow, ReplicaRow } from '../../../api/topics.ts'

/** Returns the position of an offset along the bar, in percent. */
export type Scale = (offset: number) => number

/**
 * Creates the scale that the replicas of a partition share. The distance between two neighboring offsets grows with the
 * cube root of their difference. On a linear scale, a lag of ten records in a log of millions would be invisible.
 */
export function scaleOf({ highWatermark, logEndOffset, replicas }: PartitionRow): Scale {
  const all = replicas.flatMap((replica) => [replica.logStartOffset, replica.highWatermark, replica.logEndOffset])
  const offsets = [...new Set([highWatermark, logEndOffset, ...all])]
    .filter((offset) => offset >= 0)
    .sort((a, b) => a - b)
  const positions = new Map<number, number>()
  let length = 0
  for (const [index, offset] of offsets.entries()) {
    length += Math.cbrt(offset - (offsets[index - 1] ?? offset))
    positions.set(offset, length)
  }
  return (offset) => (length === 0 ? 0 : (100 * (positions.get(offset) ?? 0)) / length)
}

export function ReplicaBar(props: {
  readonly partition: PartitionRow
  readonly replica: ReplicaRow
  readonly scale: Scale
}) {
  const { partition, replica, scale } = props
  const { logStartOffset: start, logEndOffset: end } = replica
  // A replica that did not respond has only the end offset that its leader last saw.
  const committed = replica.highWatermark < 0 ? end : Math.min(replica.highWatermark, end)
  const span = (from: number, to: number) => ({
    left: `${scale(from)}%`,
    width: `${Math.max(0, scale(to) - scale(from))}%`
  })
  return (
    <div class="log" aria-hidden="true">
      <span class="log-committed" style={span(start, committed)} />
      <span class="log-uncommitted" style={span(committed, end)} />
      {end >= 0 && end < partition.logEndOffset && (
        <span class="log-missing" style={span(end, partition.logEndOffset)} />
      )}
      {partition.highWatermark >= 0 && (
        <span class="log-watermark" style={{ left: `${scale(partition.highWatermark)}%` }} />
      )}
    </div>
  )
}

export function ReplicaLegend() {
  const parts = [
    ['committed', 'Committed', 'every in-sync replica has these records, so consumers can read them'],
    ['uncommitted', 'Uncommitted', 'written here, but not known to be on every in-sync replica'],
    ['missing', 'Missing', 'the leader has these records, and this replica does not'],
    ['watermark', 'High watermark', 'the end of the committed records']
  ]
  return (
    <div class="log-legend">
      {parts.map(([part, name, meaning]) => (
        <p key={part}>
          <span class="log">
            <span class={`log-${part}`} />
          </span>
          <span>
            <strong>{name}:</strong> {meaning}.
          </span>
        </p>
      ))}
      <p class="log-note">
        The bars are not to scale: short ranges are enlarged so that they stay visible. For a replica that does not
        respond, the last known offsets are in italics.
      </p>
    </div>
  )
}
