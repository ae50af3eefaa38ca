// Tests the console of a real, secure broker process, from the HTTP request to the audit log.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { LocalCluster, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { repoPath } from '../../support/paths.ts'
import { hasExited } from '../../support/process-exit.ts'
import { ConsoleClient } from './console-client.ts'

/** Only Linux has more than one loopback address by default. */
const BROWSER = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1'

function logOf({ logFile }: LocalNode): Record<string, unknown>[] {
  const lines = readFileSync(logFile, 'utf8').split('\n').slice(0, -1)
  return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Record<string, unknown>)
}

function untilLogged(node: LocalNode, fields: Readonly<Record<string, string>>): Promise<void> {
  const matches = (line: Record<string, unknown>) =>
    Object.entries(fields).every(([name, value]) => line[name] === value)
  return until(() => Promise.resolve(logOf(node).some(matches) ? undefined : `no line has ${JSON.stringify(fields)}`))
}

describe('console of a broker process', () => {
  it('is not part of the script that a broker loads', () => {
    const modules = readFileSync(repoPath('dist/bundle/broker.js'), 'utf8').match(/^\/\/ \S+\.[cm]?js$/gm) ?? []
    expect(modules).to.include('// dist/src/web/console/gateway/gateway.js')
    // Of the SDK, a broker needs only the consumers, which serve `Records.Subscribe`.
    const consumers =
      /\/src\/client\/((arguments|cluster|consumer|group)\/|errors|lifetime|transaction\/transaction-offsets)/
    const others = modules.filter((module) => !consumers.test(module))
    expect(others.filter((module) => /\/hono\/|\/console\/server\/|\/src\/client\//.test(module))).to.deep.equal([])
  })

  it("audits the user and the browser's address, and does not outlive a killed broker", async () => {
    const cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      secure: true,
      logLevel: 'info'
    })
    try {
      const broker = cluster.brokers[0]!
      const controller = cluster.controllers[0]!
      await using weir = await connect(readClientFile(cluster.clientFile!))
      await weir.admin.addAcls([
        { principal: 'User:alice', resourceType: 'TOPIC', resourceName: 'mine', operation: 'CREATE', host: BROWSER }
      ])
      const credentials = { user: 'alice', password: 'the password of alice' }
      await weir.admin.setUser(credentials.user, credentials.password)
      expect(logOf(broker).filter(({ consolePid }) => consolePid !== undefined)).to.deep.equal([])

      const ca = join(cluster.data, 'secure', 'ca.pem')
      const client = new ConsoleClient(`https://${broker.http}/console/`, { ca, localAddress: BROWSER })
      await client.request('POST', 'session', { body: { user: 'mallory', password: 'a wrong password' } })
      await until(async () => (await client.request('POST', 'session', { body: credentials })).error?.message)
      await client.post('topics', { name: 'mine' })
      expect((await client.request('POST', 'topics', { body: { name: 'theirs' } })).status).to.equal(403)
      const alice = { user: 'User:alice', from: BROWSER }
      await untilLogged(broker, { audit: 'refused', operation: 'LOGIN', user: 'User:mallory', from: BROWSER })
      await untilLogged(controller, { ...alice, audit: 'changed', resource: 'TOPIC:mine' })
      await untilLogged(controller, { ...alice, audit: 'refused', resource: 'TOPIC:theirs' })
      expect(readFileSync(broker.logFile, 'utf8')).not.to.match(/password of alice|a wrong password/)

      const pid = Number(logOf(broker).find(({ consolePid }) => consolePid !== undefined)?.consolePid)
      expect(hasExited(pid)).to.equal(false)
      broker.expectExit()
      broker.kill('SIGKILL')
      await until(() => Promise.resolve(hasExited(pid) ? undefined : 'the console process is running'), 60_000)
    } finally {
      cluster.killAll()
      await cluster.close()
    }
  })
})
