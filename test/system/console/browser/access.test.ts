// Tests the access page in the browser, and what users with few permissions and read-only consoles can see and do on
// the pages for groups, transactions, moves and access.

import { expect } from 'chai'
import type { Page } from 'playwright-core'

import { until } from '../../../support/ledger.ts'
import {
  consoleCluster,
  passwordOf,
  secureConsoleCluster,
  type ConsoleCluster,
  type SecureConsoleCluster
} from '../console-cluster.ts'
import { audit, logIn, useBrowser } from './harness.ts'
import { cellsOf, expectNoMarkup, MARKUP, rowOf } from './page-content.ts'

const RULE = {
  principal: 'User:x',
  permission: 'ALLOW',
  resourceType: 'TOPIC',
  resourceName: 't',
  patternType: 'LITERAL',
  host: '*'
}
const CHANGES = [
  ['POST', 'group/reset', { id: 'payroll', to: 'end' }],
  ['DELETE', 'group', { id: 'payroll' }],
  ['POST', 'transaction/abort', { id: 'pay', startTime: 1 }],
  ['POST', 'moves/cancel', { topic: 'orders', partition: 0 }],
  ['POST', 'mirror/pause', { name: 'old', paused: true }],
  ['POST', 'deleted-topics/undelete', { name: 'orders', topicId: 'f'.repeat(32) }],
  ['POST', 'deleted-topics/purge', { name: 'orders', topicId: 'f'.repeat(32) }],
  ['POST', 'balance', {}],
  ['POST', 'users', { name: 'x', password: 'a long password' }],
  ['PUT', 'users', { name: 'admin', password: 'a long password' }],
  ['DELETE', 'users', { name: 'admin' }],
  ['POST', 'acls', { ...RULE, operations: ['READ'] }],
  ['DELETE', 'acls', { ...RULE, operation: 'READ' }],
  ['PUT', 'quotas', { entity: { user: 'x' }, limits: { producer_byte_rate: 1 } }]
] as const

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const submit = async (page: Page, name: string) => {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}
const textbox = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true })

describe('console in a browser: access', () => {
  const browser = useBrowser()
  let fixture: SecureConsoleCluster
  const open = async (user: string, path: string) => {
    const page = await browser.open(fixture.url + path)
    await logIn(page, user, passwordOf(user))
    return page
  }
  before(async () => {
    fixture = await secureConsoleCluster({ topics: ['orders', 'salaries'].map((name) => ({ name, partitions: 1 })) })
    const { admin } = fixture.weir
    const partitions = [{ topic: 'orders' }, { topic: 'salaries' }]
    for (const group of ['billing', 'payroll']) await admin.resetGroup(group, 'start', { partitions, execute: true })
    await fixture.weir
      .producer({ transactionalId: 'pay' })
      .transaction((one) => one.send({ topic: 'salaries', value: 'x' }))
    await admin.addAcls([
      { principal: 'User:alice', operation: 'DESCRIBE', resourceType: 'GROUP', resourceName: 'billing' },
      { principal: 'User:alice', operation: 'DESCRIBE', resourceType: 'TOPIC', resourceName: 'orders' },
      { principal: 'User:*', operation: 'READ', resourceType: 'TOPIC', resourceName: 'salaries', permission: 'DENY' }
    ])
    for (const user of ['admin', 'alice']) await fixture.addUser(user, passwordOf(user))
  })
  after(() => fixture.close())

  it('creates a user who can log in, refuses a duplicate, and deletes the user', async () => {
    browser.allowErrors(/status of 409 .*\/users$/)
    const page = await open('admin', 'access')
    await click(page, 'Create user')
    await textbox(page, 'Name').fill('alice')
    await click(page, 'Generate')
    await page.getByRole('dialog').getByRole('button', { name: 'Create user' }).click()
    await page.getByRole('alert').getByText('already exists').waitFor()
    await audit(page, 'user-dialog')
    await textbox(page, 'Name').fill(MARKUP)
    const body = { user: MARKUP, password: await textbox(page, 'Password').inputValue() }
    await submit(page, 'Create user')
    await rowOf(page, MARKUP).waitFor()
    await until(async () => (await fixture.client().request('POST', 'session', { body })).error?.message)
    await audit(page, 'users')
    await click(page, `Delete ${MARKUP}`)
    await expectNoMarkup(page)
    await submit(page, 'Delete user')
    expect((await fixture.weir.admin.listUsers()).map(({ name }) => name)).to.have.members(['admin', 'alice'])
  })

  it('adds ACLs, explains their effect, and deletes exactly one', async () => {
    const page = await open('admin', 'access/acls')
    await click(page, 'Add ACLs')
    await textbox(page, 'User').fill(MARKUP)
    await page.getByRole('combobox', { name: 'Match' }).selectOption('prefix')
    await textbox(page, 'Name prefix').fill('ord')
    for (const name of ['Read', 'Write']) await page.getByRole('checkbox', { name }).check()
    await audit(page, 'acl-dialog')
    await submit(page, 'Add')
    expect(await cellsOf(rowOf(page, 'Write'))).to.deep.equal([
      MARKUP,
      'Allow Write',
      'Topic prefix ord',
      'Any host',
      ''
    ])
    await audit(page, 'acls')
    await rowOf(page, 'Write').getByRole('button').click()
    await submit(page, 'Delete ACL')
    const left = await fixture.weir.admin.listAcls({ principal: `User:${MARKUP}` })
    expect(left.map(({ operation }) => operation)).to.deep.equal(['READ'])

    await page.getByRole('link', { name: 'Explain access' }).click()
    await textbox(page, 'User').fill(MARKUP)
    for (const [topic, verdict, rule] of [
      ['orders', 'Allowed', 'Topic prefix ord'],
      ['salaries', 'Denied', 'Everyone']
    ] as const) {
      await textbox(page, 'Name').fill(topic)
      await click(page, 'Explain')
      await page.getByText(verdict, { exact: true }).waitFor()
      await rowOf(page, rule).waitFor()
    }
    await expectNoMarkup(page)
    await audit(page, 'explain-access')
  })

  it('sets, edits and deletes a quota', async () => {
    const { admin } = fixture.weir
    const page = await open('admin', 'access/quotas')
    await click(page, 'Set quota')
    await page.getByRole('combobox').selectOption('user,clientId')
    await textbox(page, 'User').fill('*')
    await textbox(page, 'Client id').fill(MARKUP)
    await textbox(page, 'Produce').fill('1048576')
    await audit(page, 'quota-dialog')
    await submit(page, 'Save')
    await rowOf(page, '1 MiB/s').waitFor()
    await expectNoMarkup(page)
    await audit(page, 'quotas')
    await click(page, 'Edit this quota')
    await textbox(page, 'Produce').fill('')
    await textbox(page, 'Consume').fill('2048')
    await submit(page, 'Save')
    expect(await admin.listQuotas()).to.deep.equal([
      { entity: { user: null, clientId: MARKUP }, limits: { consumer_byte_rate: 2048 } }
    ])
    await rowOf(page, '2 KiB/s').waitFor()
    await click(page, 'Delete this quota')
    await submit(page, 'Delete quota')
    expect(await admin.listQuotas()).to.deep.equal([])
  })

  it('shows a user only what the ACLs allow, and rejects every change', async () => {
    browser.allowErrors(/status of 403/)
    const page = await open('alice', 'groups')
    expect(await cellsOf(page.locator('tbody tr'))).to.deep.equal([
      'billing',
      'Empty',
      'classic',
      'orders',
      '0',
      '1',
      '0'
    ])
    await page.getByRole('link', { name: 'billing' }).click()
    await rowOf(page, 'orders:0').waitFor()
    await page
      .getByRole('region', { name: 'Explanation' })
      .getByText('0 records behind in 1 partition')
      .first()
      .waitFor()
    expect(await page.content()).not.to.contain('salaries')
    expect(await page.getByRole('button', { name: 'Delete' }).count()).to.equal(0)
    await page.goto(`${fixture.url}transactions`)
    await page.getByText('No transactional producers').waitFor()
    const forbidden = [
      'groups/payroll',
      'topics/salaries/groups',
      'transactions/pay',
      'moves',
      'moves/balance',
      'backup',
      'mirrors'
    ]
    for (const path of [...forbidden, 'access/acls', 'access/quotas', 'access']) {
      await page.goto(fixture.url + path)
      await page.getByText('You do not have permission').first().waitFor()
    }
    await audit(page, 'access-forbidden')
    const alice = await fixture.logIn('alice')
    for (const [method, path, body] of CHANGES)
      expect((await alice.request(method, path, { body })).status, `${method} ${path}`).to.equal(403)
  })
})

describe('console in a browser: read-only mode', () => {
  const browser = useBrowser()
  let fixture: ConsoleCluster
  before(async () => {
    fixture = await consoleCluster({
      topics: [{ name: 'orders', partitions: 1 }],
      brokerConfig: { 'console.mode': 'read-only' }
    })
    await fixture.weir.admin.resetGroup('payroll', 'start', { partitions: [{ topic: 'orders' }], execute: true })
  })
  after(() => fixture.close())

  it('previews a reset and a balance plan, but hides and rejects every change', async () => {
    browser.allowErrors(/status of 400 .*\/acls/)
    const page = await browser.open(`${fixture.url}groups/payroll`)
    const expectDisabled = async (name: string) =>
      expect(await page.getByRole('button', { name, exact: true }).isDisabled(), name).to.equal(true)
    const expectHidden = async (name: string, loaded: string) => {
      await page.getByText(loaded).first().waitFor()
      expect(await page.getByRole('button', { name, exact: true }).count(), name).to.equal(0)
    }
    await expectHidden('Delete', 'Reset offsets')
    await click(page, 'Reset offsets')
    await click(page, 'Preview')
    await expectDisabled('Reset 1 partition')
    await page.goto(`${fixture.url}moves/balance`)
    await page.getByText('No moves are needed').waitFor()
    await page.goto(`${fixture.url}access`)
    await expectHidden('Create user', 'No users')
    await page.getByRole('link', { name: 'Quotas' }).click()
    await expectHidden('Set quota', 'No quotas')
    await page.getByRole('link', { name: 'ACLs' }).click()
    await page.getByText('Authorization is disabled').waitFor()
    for (const [method, path, body] of CHANGES)
      expect((await fixture.client().request(method, path, { body })).error?.code, `${method} ${path}`).to.equal(
        'READ_ONLY'
      )
  })
})
