// Rolls a topic back while slow members of third-party clients also process another topic.

import { join } from 'node:path'

import type { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import {
  checkRestart,
  checkRollback,
  CLIENT_LOGS,
  runMembers,
  SCENARIOS,
  startRollbackCluster,
  type SlowClient
} from '../features/bucket/live-rollback.ts'
import { folder, isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { buildGo, installPython } from './installed.ts'
import { APPS_POM, compileJava } from './jars.ts'

type Lookup = SlowClient | { readonly missing: string }

function program(variants: readonly string[], command: string, ...args: readonly string[]): SlowClient {
  return {
    variants,
    start: (membership) => {
      const { bootstrap, directory, groups, topics } = membership
      return runMembers(command, [...args, bootstrap, topics.join(), directory, ...groups], membership)
    }
  }
}

async function java(variants: readonly string[]): Promise<Lookup> {
  const found = await compileJava(APPS_POM, `${folder('java-apps')}/SlowMembers.java`)
  if ('missing' in found) return found
  const logging = [
    `defaultLogLevel=${CLIENT_LOGS ? 'info' : 'warn'}`,
    'showDateTime=true',
    'dateTimeFormat=HH:mm:ss.SSS'
  ]
  const options = ['-Xmx256m', '-XX:TieredStopAtLevel=1', ...logging.map((one) => `-Dorg.slf4j.simpleLogger.${one}`)]
  return program(variants, 'java', ...options, '-cp', found.classpath, 'SlowMembers')
}

async function python(name: string, variants: readonly string[]): Promise<Lookup> {
  const found = await installPython(`${folder(name)}/requirements.txt`)
  if ('missing' in found) return found
  return program(variants, join(found.directory, 'bin', 'python'), '-B', repoPath(folder(name), 'slow_members.py'))
}

async function go(variants: readonly string[]): Promise<Lookup> {
  const found = await buildGo(folder('franz-go-slow'))
  return 'missing' in found ? found : program(variants, join(found.directory, 'program'))
}

const variantsOf = (name: string, ...others: readonly string[]) =>
  ['eager', 'cooperative', '848', ...others].map((variant) => `${name}-${variant}`)

describe('interop: a topic rollback repeats nothing of another topic, and skips nothing', function () {
  if (!isSelected('topic-rollback')) return
  this.timeout(600_000)
  const newDir = scratch('topic-rollback')
  const clients: SlowClient[] = []

  let cluster: LocalCluster | undefined
  before(async function () {
    const lookups = await Promise.all([
      java([...variantsOf('java', 'static'), ...variantsOf('java-sync', 'static')]),
      python('confluent-kafka', variantsOf('confluent')),
      python('kafka-python', ['kafka-python']),
      go(variantsOf('franz'))
    ])
    for (const found of lookups)
      if ('missing' in found) console.log(`    skipped: ${found.missing}`)
      else clients.push(found)
    if (clients.length === 0) return skip(this, 'no client is available')
    cluster = await startRollbackCluster(newDir())
  })
  after(async () => {
    cluster?.killAll()
    await cluster?.close()
  })

  for (const [title, scenario] of Object.entries(SCENARIOS))
    it(title, () => checkRollback(cluster!, clients, scenario, newDir))

  it('with default members of franz-go, which report an error until they are restarted', async function () {
    const found = await go(variantsOf('default'))
    if ('missing' in found) return skip(this, found.missing)
    await checkRestart(cluster!, found, newDir())
  })
})
