// The entry point that builds an earlier release and prints its directory, for `make drill-upgrade`. The argument `all`
// builds every release that the Git history contains.

import { buildEarlierRelease, EARLIER_RELEASES } from './build.ts'

const names = EARLIER_RELEASES.map(({ name }) => name)
const wanted = process.argv[2] ?? names.at(-1)
const releases = EARLIER_RELEASES.filter(({ name }) => wanted === 'all' || name === wanted)
if (releases.length === 0) throw new Error(`unknown release ${wanted}, expected all or one of ${names.join(', ')}`)
for (const release of releases) {
  const built = await buildEarlierRelease(release)
  if ('directory' in built) process.stdout.write(`${built.directory}\n`)
  else if (wanted !== 'all') throw new Error(built.missing)
}
