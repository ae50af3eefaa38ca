// Tests logging in and out in the browser.

import { expect } from 'chai'

import { passwordOf, secureConsoleCluster, type SecureConsoleCluster } from '../console-cluster.ts'
import { audit, logIn, useBrowser } from './harness.ts'

describe('console in a browser: login', () => {
  const browser = useBrowser()
  let fixture: SecureConsoleCluster
  before(async () => {
    fixture = await secureConsoleCluster({ topics: [{ name: 'orders' }, { name: 'salaries' }] })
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

    await logIn(page, 'alice', passwordOf('alice'))
    await page.getByRole('heading', { name: 'Page not found' }).waitFor()
    expect(page.url()).to.equal(`${fixture.url}nowhere?q=kept`)
    await audit(page, 'not-found')
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
  })
})
