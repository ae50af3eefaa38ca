// Tests the console behind a sign-on proxy that serves it under a path prefix and sets large cookies.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'
import { Agent, createServer, request, type Server } from 'node:https'
import { join } from 'node:path'

import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { bind } from '../../../../src/lib/os/sockets.ts'
import { passwordOf, secureConsoleCluster, type SecureConsoleCluster } from '../console-cluster.ts'
import { audit, logIn, useBrowser } from './harness.ts'

const COOKIES = [0, 1, 2, 3].map((index) => `sso_${index}=${'x'.repeat(4_000)}; Path=/; Secure`)
/** The paths of the proxy, and those to which it forwards them. */
const ROUTES = [
  ['/tools/weir/console/', '/console/'],
  ['/renamed/', '/console/'],
  ['/kept/console/', '/kept/console/']
] as const

describe('console in a browser: behind a proxy', () => {
  const browser = useBrowser()
  const reservations = new PortReservations()
  const agent = new Agent({ keepAlive: true })
  let fixture: SecureConsoleCluster
  let proxy: Server
  let origin: string
  let isSignedOn = true
  let cookieBytes = 0

  before(async () => {
    fixture = await secureConsoleCluster({
      topics: [{ name: 'orders', partitions: 2 }, { name: 'team-a' }],
      brokerConfig: { 'console.path.prefix': '/kept' }
    })
    const { admin } = fixture.weir
    const producer = fixture.weir.producer()
    for (const partition of [0, 0, 1, 1, 1, 1]) await producer.send({ topic: 'orders', partition, value: 'an order' })
    await admin.trimPartition({ topic: 'orders', partition: 1 }, 1)
    await admin.addAcls([
      { principal: 'User:*', resourceType: 'TOPIC', resourceName: 'orders', operation: 'READ' },
      { principal: 'User:alice', resourceType: 'TOPIC', resourceName: 'orders', operation: 'ALTER' },
      {
        principal: 'User:alice',
        resourceType: 'TOPIC',
        resourceName: 'team-',
        patternType: 'PREFIXED',
        operation: 'ALL'
      }
    ])
    await fixture.addUser('alice', passwordOf('alice'))
    const ca = readFileSync(fixture.ca)
    const pem = readFileSync(join(fixture.dir, 'clients', 'admin.pem'))
    proxy = createServer({ cert: pem, key: pem, maxHeaderSize: 65_536 }, (incoming, response) => {
      const { headers, method, url = '' } = incoming
      if (url === '/sign-on') return void response.end('Sign on')
      const route = ROUTES.find(([from]) => url.startsWith(from))
      if (route === undefined) return void response.writeHead(404).end()
      if (!isSignedOn) return void response.writeHead(302, { location: '/sign-on' }).end()
      cookieBytes = headers.cookie?.length ?? 0
      const path = url.replace(route[0], route[1])
      const forwarded = request(fixture.url, { agent, ca, headers, method, path }, (reply) => {
        const cookies = [...COOKIES, ...(reply.headers['set-cookie'] ?? [])]
        reply.pipe(response.writeHead(reply.statusCode!, { ...reply.headers, 'set-cookie': cookies }))
      })
      incoming.pipe(forwarded.on('error', () => response.destroy()))
    })
    origin = `https://${await bind(proxy, `127.0.0.1:${await reservations.reserve()}`)}`
  })
  afterEach(() => {
    isSignedOn = true
  })
  after(async () => {
    agent.destroy()
    proxy.close().closeAllConnections()
    await reservations.release()
    await fixture.close()
  })

  const open = async (path: string) => {
    const page = await browser.open(origin + path)
    await logIn(page, 'alice', passwordOf('alice'))
    return page
  }

  for (const [base, target] of ROUTES) {
    it(`logs in, navigates, reloads and searches at ${base}, forwarded to ${target}`, async () => {
      const page = await open(`${base}topics`)
      await page
        .getByRole('row', { name: /^orders Healthy 2 1 5 / })
        .getByRole('link')
        .click()
      await page.getByText('at most 5 records').waitFor()
      await page.getByRole('link', { name: 'Records' }).click()
      await page.waitForURL(`${origin}${base}topics/orders/records`)
      await page.reload()
      await page.getByText('an order').first().waitFor()
      expect(await page.locator(`a[href^="/"]:not([href^="${base}"])`).count()).to.equal(0)
      expect(cookieBytes).to.be.above(16_000)
    })
  }

  it('offers only the actions that the user may take', async () => {
    const page = await open('/renamed/topics/orders/records')
    const button = (name: string) => page.getByRole('button', { name, exact: true })
    await button('Add partitions').waitFor()
    expect([await button('Delete').count(), await button('Produce').count()]).to.deep.equal([0, 0])
    await page.goto(`${origin}/renamed/topics/team-a/records`)
    for (const name of ['Delete', 'Produce']) await button(name).waitFor()
    await page.goto(`${origin}/renamed/topics`)
    await button('Create topic').waitFor()
    await page.getByRole('link', { name: 'orders' }).waitFor()
    await audit(page, 'proxy')
    const bob = await fixture.logIn('bob')
    expect(await bob.get('permissions?name=orders'))
      .to.include('fetch')
      .and.not.include('createSomeTopic')
  })

  it('asks for a reload when the session at the proxy expires', async () => {
    const page = await open('/renamed/topics')
    isSignedOn = false
    await page.getByRole('link', { name: 'Groups' }).click()
    await page.getByText('reload the page to log in again').waitFor()
    expect(await page.locator('link[rel=icon]').getAttribute('href')).to.include(`${origin}/renamed/assets/`)
  })
})
