// Tests logging in and out in the browser, and what a user with few permissions sees in a read-only console.

import { expect } from 'chai'

import { passwordOf, secureConsoleCluster, type SecureConsoleCluster } from '../console-cluster.ts'
import { audit, logIn, useBrowser } from './harness.ts'

describe('console in a browser: login', () => {
  const browser = useBrowser()
  let fixture: SecureConsoleCluster
  before(async () => {
    fixture = await secureConsoleCluster({
      topics: [{ name: 'orders' }, { name: 'salaries' }],
      brokerConfig: { 'console.mode': 'read-only' }
    })
    await fixture.addUser('alice', passwordOf('alice'))
  })
  after(() => fixture.close())

  it('rejects a wrong password, and opens the requested page after the right one', async () => {
    browser.allowErrors(/status of 401 .*\/session$/)
    const page = await browser.open(`${fixture.url}nowhere?q=kept`)
    await page.getByRole('textbox', { name: 'User' }).fill('alice')
    await page.locator('input[type=password]').fill('wrong')
    await page.keyboard.press('Enter')
    await page.getByRole('alert').waitFor()
    await audit(page, 'login')

    // A request that is still in progress at the logout would be rejected.
    await Promise.all([page.waitForResponse('**/api/consoles'), logIn(page, 'alice', passwordOf('alice'))])
    await page.getByRole('heading', { name: 'Page not found' }).waitFor()
    expect(page.url()).to.equal(`${fixture.url}nowhere?q=kept`)
    await audit(page, 'not-found')
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
  })

  it('shows a user only what the ACLs allow, and says what is missing', async () => {
    browser.allowErrors(/status of 403/)
    const page = await browser.open(fixture.url)
    await logIn(page, 'alice', passwordOf('alice'))
    await page.getByText('You do not have permission').waitFor()
    await audit(page, 'no-permission')
    await page.getByRole('link', { name: 'Show your topics' }).click()
    await page.getByText('No topics that you may see').waitFor()
    await audit(page, 'topics-empty')

    await fixture.weir.admin.addAcls([
      { principal: 'User:alice', resourceType: 'TOPIC', resourceName: 'orders', operation: 'DESCRIBE' }
    ])
    await page.getByRole('link', { name: 'orders' }).waitFor()
    expect(await page.getByText('salaries').count()).to.equal(0)
    await page.getByRole('link', { name: 'orders' }).click()
    await page.getByRole('row', { name: /Broker 1 Leader/ }).waitFor()
    expect(await page.getByRole('button', { name: 'Delete' }).count()).to.equal(0)
    await page.getByRole('link', { name: 'Settings' }).click()
    await page.getByText('You do not have permission').waitFor()
    await page.goto(`${fixture.url}topics/salaries`)
    await page.getByText('You do not have permission').waitFor()
  })

  it('returns to the login form when the session ends', async () => {
    browser.allowErrors(/status of 401/)
    const page = await browser.open(`${fixture.url}topics`)
    await logIn(page, 'alice', passwordOf('alice'))
    await fixture.weir.admin.removeUser('alice')
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
  })
})
