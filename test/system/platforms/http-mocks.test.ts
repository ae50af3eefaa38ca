// Tests the installed packages beside msw and nock, which intercept every socket of the process.

import { scratch } from '../../support/scratch.ts'
import { installProject, tarballOf, type Project } from './project.ts'
import { ROUND_TRIP, SMALL_CLUSTER } from './runner-cases.ts'

/** Each answers requests for /mocked under `url`, and blocks all other HTTP requests. */
const MOCKS = {
  msw: `
    const { http, HttpResponse } = await import('msw')
    const { setupServer } = await import('msw/node')
    setupServer(http.get(url + '/mocked', () => HttpResponse.text('mocked'))).listen({ onUnhandledFrame: 'error' })`,
  nock: `
    const { default: nock } = await import('nock')
    nock.disableNetConnect()
    nock(url).get('/mocked').reply(200, 'mocked')`
}

describe('HTTP mocks', () => {
  const newDirectory = scratch('http-mocks')
  let project: Project

  before(async () => {
    project = await installProject(newDirectory(), [await tarballOf('weir-client'), 'msw@3', 'nock@15'])
  })

  for (const [name, mock] of Object.entries(MOCKS)) {
    for (const order of ['before', 'after']) {
      it(`connects with ${name} enabled ${order} the import, which still mocks HTTP`, async () => {
        project.write({
          'mocked.mjs': `
            import assert from 'node:assert'
            import { once } from 'node:events'
            import { createServer } from 'node:http'
            const real = createServer((request, response) => response.end('real')).listen(0, '127.0.0.1').unref()
            await once(real, 'listening')
            const url = 'http://127.0.0.1:' + real.address().port
            ${order === 'before' ? mock : ''}
            const { startCluster } = await import('weir/testing')
            const { connect } = await import('weir-client')
            ${order === 'after' ? mock : ''}
            ${ROUND_TRIP}
            const cluster = await startCluster({ ${SMALL_CLUSTER}, brokers: 3 })
            const client = await connect({ bootstrap: cluster.bootstrap })
            for (const weir of [await cluster.connect(), client]) await roundTrip(weir)
            assert.equal(await (await fetch(url + '/mocked')).text(), 'mocked')
            await client.close()
            await cluster.close()`
        })
        await project.run('node', ['mocked.mjs'])
      })
    }
  }
})
