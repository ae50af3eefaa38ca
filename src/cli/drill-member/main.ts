// The entry point of a consumer group member in a drill. The process consumes a topic, commits after every poll, and
// reports reads and commits on stdout. It leaves the group when stdin is closed.

import { WeirError } from '../../base/error-code.ts'
import { connect } from '../../client/index.ts'
import type { MemberReport } from '../../drill/group-readers.ts'

const [bootstrap = '', topic = '', group = ''] = process.argv.slice(2)

const weir = await connect({ bootstrap: bootstrap.split(','), timeoutMs: 30_000 })
const consumer = weir.consumer({
  topics: [topic],
  group,
  autoCommit: false,
  onAssigned: (partitions) => {
    for (const { partition } of partitions) {
      report({ kind: 'began', partition, offset: consumer.position(topic, partition)! })
    }
  }
})
const stop = new AbortController()
process.stdin
  .once('end', () => {
    stop.abort()
  })
  .resume()

while (!stop.signal.aborted) {
  const ends = new Map<number, number>()
  const read: { kind: 'read'; partition: number; offset: number; end: number }[] = []
  for (const { offset, partition } of await consumer.poll(100)) {
    const last = read.at(-1)
    // Merge consecutive records into one report.
    if (last?.partition === partition && last.end === offset) last.end++
    else read.push({ kind: 'read', partition, offset, end: offset + 1 })
    ends.set(partition, offset + 1)
  }
  for (const what of read) report(what)
  if (ends.size === 0) continue
  try {
    await consumer.commit()
  } catch (error) {
    // The commit fails if a partition was reassigned. The partition's new owner then reads these records again.
    if (!(error instanceof WeirError)) throw error
    continue
  }
  const held = new Set(consumer.assignment.map(({ partition }) => partition))
  for (const [partition, offset] of ends) if (held.has(partition)) report({ kind: 'committed', partition, offset })
}
await consumer.close()
await weir.close()

function report(what: MemberReport): void {
  process.stdout.write(`${JSON.stringify(what)}\n`)
}
