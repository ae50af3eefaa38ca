// The entry point that builds the previous release and prints its directory, for `make drill-upgrade`.

import { buildEarlierRelease } from './build.ts'

const built = await buildEarlierRelease()
if ('missing' in built) throw new Error(built.missing)
process.stdout.write(`${built.directory}\n`)
