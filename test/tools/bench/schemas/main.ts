// `make bench-schemas`: measures the schema registry. The table is printed and saved in .cache/bench-schemas.txt.
//
// ONLY=idle,lookup,failover selects parts. `idle` compares with the built checkout in BASELINE. `lookup` also compares with
// the registry at the URL in PEER, where it creates and deletes ten subjects. SMOKE=1 only checks that the benchmark works.

import { repoPath } from '../../../support/paths.ts'
import { runParts, selectParts, type Row } from '../comparison.ts'
import { compareIdle } from '../idle-cluster.ts'
import { reduced } from '../peers/kafka/options.ts'
import { failoverRows } from './failover.ts'
import { withRegistry } from './filled-registry.ts'
import { lookupRows } from './lookups.ts'

const DIR = repoPath('.cache/bench-schemas')
const IDLE_VARIANTS = { 'registry off': {}, 'registry unused': { schemaRegistry: true } }

const selected = selectParts(['idle', 'lookup', 'failover'])

/** Lookups and failovers share the large cluster. The followers of the tiny one have no parser process yet. */
async function compareSizes(): Promise<Row[]> {
  const rows = await withRegistry(DIR, 100, (small) =>
    withRegistry(DIR, reduced(100_000), async (large) => [
      ...(selected.includes('lookup') ? await lookupRows(small, large, process.env['PEER']) : []),
      ...(selected.includes('failover') ? await failoverRows(large) : [])
    ])
  )
  return selected.includes('failover') ? [...rows, ...(await withRegistry(DIR, 20, failoverRows))] : rows
}

await runParts(DIR, [...new Set(selected.map((name) => (name === 'idle' ? name : 'sizes')))], (name) =>
  name === 'idle' ? compareIdle(DIR, IDLE_VARIANTS, '≤ 1.03') : compareSizes()
)
