// Tests which comparisons include the configurations of a slow source.

import { createServer } from 'node:http'

import { expect } from 'chai'

import { SchemaFollower } from '../../../../../broker/features/mirror/schemas/schema-follower.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { bind } from '../../../../../src/lib/os/sockets.ts'
import { systemTimers } from '../../../../../src/lib/os/system.ts'
import { RegistryFixture } from '../schema/registry-fixture.ts'

describe('SchemaFollower', () => {
  it('reads slow configurations for each promotion, but not again for its retry', async () => {
    let nowMs = 0
    let compatibilityLevel = 'FULL'
    const server = createServer(({ url }, response) => {
      const isConfig = url!.startsWith('/config')
      if (isConfig) nowMs += 4_000
      if (url!.startsWith('/schemas/ids')) response.statusCode = 404
      response.end(JSON.stringify(isConfig ? { compatibilityLevel } : []))
    })
    const url = `http://${await bind(server, '127.0.0.1:0')}`
    const registry = { url, ca: '', cert: '', username: '', secrets: { key: '', password: '', token: '' } }
    const fixture = new RegistryFixture()
    const clock = { monotonicMs: () => nowMs }
    const deps = { callRegistry: fixture.call.bind(fixture), clock, logger: { warn: noop }, timers: systemTimers() }
    const managed = { deps, mirror: () => ({ registry }) }
    const follower = new SchemaFollower(managed as never, { after: noop, cancel: noop, spawn: noop } as never)
    try {
      expect((await follower.sync()).problems).to.deep.equal([])
      for (compatibilityLevel of ['NONE', 'FORWARD']) {
        expect((await follower.syncAll(nowMs + 20_000)).warnings).to.deep.equal([])
        expect(await fixture.admin.getConfig()).to.include({ compatibility: compatibilityLevel })
      }
      await follower.syncAll(nowMs + 1_000)
      const retryMs = nowMs
      expect((await follower.syncAll(nowMs + 1_000)).warnings[0]?.message).to.include('may be missing')
      expect(nowMs).to.equal(retryMs)
    } finally {
      follower.close()
      server.close().closeAllConnections()
    }
  })
})
