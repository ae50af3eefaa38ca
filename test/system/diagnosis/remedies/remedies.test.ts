// Runs every command that health, `explain` and `doctor` recommend, in a state that recommends it.

import { readFileSync } from 'node:fs'
import { basename } from 'node:path'

import { expect } from 'chai'

import { repoPath, sourceFiles } from '../../../support/paths.ts'
import { scratch } from '../../../support/scratch.ts'
import { secureCluster, type SecureCluster } from '../../../support/secure-cluster.ts'
import { CLUSTER_REMEDIES } from './cluster-remedies.ts'
import { CONSUMER_REMEDIES } from './consumer-remedies.ts'
import { HOLD_REMEDIES } from './hold-remedies.ts'
import { follow, stepsOf, type Remedy } from './remedy.ts'
import { REPLICA_REMEDIES } from './replica-remedies.ts'
import { SECURITY_REMEDIES, stageSecure } from './security-remedies.ts'
import { stageSimulated } from './simulated-state.ts'
import { STORAGE_REMEDIES } from './storage-remedies.ts'

const SIMULATED = [
  ...CLUSTER_REMEDIES,
  ...REPLICA_REMEDIES,
  ...STORAGE_REMEDIES,
  ...CONSUMER_REMEDIES,
  ...HOLD_REMEDIES
]
const ALL = [...SIMULATED, ...SECURITY_REMEDIES]

const DIAGNOSIS =
  /^src\/(client\/(diagnosis\/|findings\/|admin\/health-)|cli\/(output\/(health|diagnosis)-|commands\/doctor))/
/** The other files whose advice appears in findings. */
const QUOTED = [
  'broker/features/mirror/admin/measurement.ts',
  'broker/features/mirror/manager/acl-advice.ts',
  'broker/features/bucket/backup/coordinator.ts',
  'broker/features/bucket/backup/maintenance.ts',
  'broker/features/bucket/trim-advice.ts',
  'broker/features/queue/dead/dead-records.ts',
  'controller/balancing/move-progress.ts',
  'controller/state/retention-mismatches.ts',
  'src/client/admin/hold-owners.ts',
  'src/lib/os/client-file.ts'
]

/** Returns `SOURCE: WORDS` for each command in a file. A helper that sets any key counts once per call. */
function recommendationsIn(file: string): string[] {
  const code = readFileSync(repoPath(file), 'utf8')
    .replaceAll(/^\s*(\/\/|\/?\*).*|.*--set \$\{key\}=.*|.*function (change|command)\(.*/gm, '')
    .replaceAll(/\b(log\.alter|change)\(/g, '`weir topic alter`')
  const source = basename(file, '.ts').replace('-assessment', '')
  return Array.from(
    code.matchAll(/(?:`weir |(?<![.\w])command\(\s*['`]?)([a-z ]*)/g),
    ([, words]) => `${source}: ${words!.trim()}`
  )
}

const titleOf = ({ ask, code, state }: Remedy) => `${ask}, ${code ?? 'text'}: ${state}`

describe('recommended commands', () => {
  const newDirectory = scratch('remedies')

  it('each have a row', () => {
    const inSource = [...sourceFiles().filter((file) => DIAGNOSIS.test(file)), ...QUOTED].flatMap(recommendationsIn)
    const inRows = ALL.flatMap(stepsOf).flatMap((step) => (step.includes(': ') ? step.split(' … ', 1) : []))
    expect(inRows.sort()).to.deep.equal(inSource.sort())
  })

  describe('in a simulated cluster @slow', () => {
    for (const remedy of SIMULATED)
      it(titleOf(remedy), async () => follow(remedy, ALL, await stageSimulated(remedy, newDirectory)))
  })

  describe('in a secure cluster @slow', () => {
    let dir = ''
    let secure: SecureCluster
    before(async () => {
      dir = newDirectory()
      secure = await secureCluster(dir)
      await secure.restart()
    })
    after(() => secure.cluster.close())

    for (const remedy of SECURITY_REMEDIES)
      it(titleOf(remedy), async () => follow(remedy, ALL, await stageSecure(remedy, secure, dir)))
  })
})
