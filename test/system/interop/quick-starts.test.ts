// Runs common Kafka quick starts against the `weir up` command, changing only their addresses: the example in the
// kafkajs README, the first application in the Spring manual, and `kcat -G`.

import { expect } from 'chai'
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'

import { builtPath, repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { Application } from './application.ts'
import { isSelected } from './clients.ts'
import { run, skip, versionOf } from './external-program.ts'
import { installOnce } from './installed.ts'
import { findJars } from './jars.ts'

/** The base port for `weir up`. No other test uses the ports derived from it. */
const BASE_PORT = 24_005
const BROKERS = [25_997, 25_998, 25_999].map((port) => `127.0.0.1:${port}`)
const START_MS = 60_000
const RUN_MS = 90_000
const COMPILE_MS = 60_000
const MAIN = builtPath('src/cli/main.ts')
const SPRING = 'test/system/interop/clients/java-spring'

describe('interop: quick starts with `weir up`', function () {
  if (!isSelected('quick-starts')) return
  this.timeout(2 * RUN_MS)
  const newDir = scratch('quick-starts')
  let cluster: Application | undefined

  before(async () => {
    cluster = weir('up', '--ephemeral', '--port', String(BASE_PORT))
    await cluster.waitForOutput(`Kafka bootstrap  ${BROKERS.join(',')}`, START_MS)
  })
  after(() => cluster?.stop())

  const weir = (...args: readonly string[]) => new Application(process.execPath, [MAIN, ...args])

  /** Returns the group's line in the human-readable output of `weir group list`. */
  async function listed(group: string): Promise<string | undefined> {
    const { out } = await run(
      process.execPath,
      [MAIN, 'group', 'list', '--bootstrap', `127.0.0.1:${BASE_PORT + 101}`],
      { timeoutMs: RUN_MS }
    )
    return out.split('\n').find((line) => line.startsWith(`${group} `))
  }

  async function receives(text: string, group: string, program: Application): Promise<void> {
    try {
      await program.waitForOutput(text, RUN_MS)
      expect(await listed(group)).to.match(/stable/i)
    } finally {
      await program.kill()
    }
  }

  it('kafkajs: the example in its README', async () => {
    const readme = readFileSync(repoPath('node_modules/kafkajs/README.md'), 'utf8')
    const example = /^```javascript\n(.*?)^```/ms.exec(readme)![1]!
    const file = join(newDir(), 'example.cjs')
    writeFileSync(file, example.replace(/brokers: \[.*\]/, `brokers: ${JSON.stringify(BROKERS)}`))
    await receives(
      'Hello KafkaJS user!',
      'test-group',
      new Application(process.execPath, [file], { NODE_PATH: repoPath('node_modules') })
    )
  })

  it('Spring Boot: the first application in its manual', async function () {
    const pom = `${SPRING}/pom.xml`
    const source = `${SPRING}/Application.java`
    const jars = await findJars(pom)
    if ('missing' in jars) return skip(this, jars.missing)
    const compiled = await installOnce({
      kind: 'java',
      inputs: [pom, source],
      fill: (directory) =>
        run('javac', ['-parameters', '-cp', jars.classpath, '-d', directory, repoPath(source)], {
          timeoutMs: COMPILE_MS
        })
    })
    if ('missing' in compiled) return skip(this, compiled.missing)
    await receives(
      'received: test',
      'myId',
      Application.java([jars.classpath, compiled.directory].join(delimiter), 'quickstart.Application', [
        `--spring.kafka.bootstrap-servers=${BROKERS.join(',')}`,
        // The manual sets this too, because the record may be produced before the listener is assigned its partitions.
        '--spring.kafka.consumer.auto-offset-reset=earliest'
      ])
    )
  })

  it('kcat -G', async function () {
    if (versionOf('kcat', '-V') === undefined) return skip(this, 'kcat not found on the PATH')
    const addresses = ['-b', BROKERS.join(',')]
    const file = join(newDir(), 'greeting')
    writeFileSync(file, 'hello kcat\n')
    const write = () => run('kcat', [...addresses, '-P', '-t', 'greetings', '-l', file], { timeoutMs: RUN_MS })
    expect(await write()).to.include({ code: 0 })
    // -u disables output buffering, which kcat otherwise uses when writing to a pipe.
    const reader = new Application('kcat', [...addresses, '-u', '-G', 'greeters', 'greetings'])
    try {
      // By default, kcat starts reading at the end of the log. Wait until kcat has reached the end before producing.
      await reader.waitForOutput('Reached end of topic greetings [0]', RUN_MS)
    } catch (error) {
      await reader.kill()
      throw error
    }
    expect(await write()).to.include({ code: 0 })
    await receives('hello kcat', 'greeters', reader)
  })
})
