// Drives the console in a real Chromium. A test fails if its pages log an error, throw, or violate the content security
// policy. `SCREENSHOTS=dir` saves a picture of every audited view, and `CHROMIUM=path` selects the browser.

import axe from 'axe-core'
import { expect } from 'chai'
import { after, afterEach, before, type Hook } from 'mocha'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium, type Browser, type Page } from 'playwright-core'

const PROGRAMS = ['chromium', 'chromium-browser', 'google-chrome']
const WIDE = { width: 1360, height: 860 }
const NARROW = { width: 375, height: 740 }
/** Only stops a hanging test. */
const TIMEOUT_MS = 60_000
const REPORT_VIOLATIONS = `document.addEventListener('securitypolicyviolation', (event) =>
  console.error('CSP violation: ' + event.violatedDirective + ' ' + event.blockedURI))`
const NEXT_PAINT = 'new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))'

export interface BrowserFixture {
  /** Opens `url` in a new window with its own cookies. The window is closed after the test. */
  open(url: string): Promise<Page>
  /**
   * Lets the current test log errors that match `pattern`. Chromium logs every failed request, for example as "Failed
   * to load resource: the server responded with a status of 403 (Forbidden)", followed here by its URL.
   */
  allowErrors(pattern: RegExp): void
}

export function findChromium(): string {
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  const candidates = PROGRAMS.flatMap((name) => directories.map((directory) => join(directory, name)))
  const path = process.env['CHROMIUM'] ?? candidates.find((candidate) => existsSync(candidate))
  if (path === undefined) throw new Error(`none of ${PROGRAMS.join(', ')} is on PATH: install one, or set CHROMIUM`)
  return path
}

/** Registers hooks in the enclosing `describe` that start and stop the browser. `args` are further Chromium flags. */
export function useBrowser(args: readonly string[] = []): BrowserFixture {
  let browser: Browser | undefined
  const errors: string[] = []
  const allowed: RegExp[] = []
  before(async () => {
    browser = await chromium.launch({ executablePath: findChromium(), args: ['--disable-gpu', ...args] })
  })
  afterEach(async function () {
    const patterns = allowed.splice(0)
    const unexpected = errors.filter((error) => !patterns.some((pattern) => pattern.test(error)))
    for (const context of browser?.contexts() ?? []) {
      const [page] = context.pages()
      if (page !== undefined && this.currentTest?.state === 'failed') await saveScreenshot(page, 'failed')
      await context.close()
    }
    errors.length = 0
    // Unlike throwing, this fails only the current test, and the remaining ones still run.
    if (unexpected.length > 0) (this.test as Hook).error(new Error(`errors in the browser:\n${unexpected.join('\n')}`))
  })
  after(() => browser?.close())
  return {
    allowErrors: (pattern) => void allowed.push(pattern),
    open: async (url) => {
      // Secure test clusters have their own CA, which the browser does not know.
      const context = await browser!.newContext({ viewport: WIDE, reducedMotion: 'reduce', ignoreHTTPSErrors: true })
      context.setDefaultTimeout(TIMEOUT_MS)
      await context.addInitScript(REPORT_VIOLATIONS)
      context.on('weberror', (error) => errors.push(String(error.error().stack)))
      context.on('console', (message) => {
        if (message.type() === 'error') errors.push(`${message.text()} ${message.location().url}`)
      })
      const page = await context.newPage()
      await page.goto(url)
      return page
    }
  }
}

async function saveScreenshot(page: Page, name: string): Promise<void> {
  const directory = process.env['SCREENSHOTS']
  if (directory === undefined) return
  const fullPage = (await page.locator('dialog[open]').count()) === 0
  // Hiding the caret would inject a style sheet, which the content security policy forbids.
  await page.screenshot({ path: join(directory, `${name}.png`), fullPage, caret: 'initial' })
}

/**
 * Saves the page's content as a picture for the manual. It must not show the release number, as the sidebar does, or
 * every release would make it stale.
 */
export async function saveManualPicture(page: Page, name: string): Promise<void> {
  const content = page.getByRole('main')
  expect(await content.innerText(), `the picture ${name}`).to.not.match(/\bv\d+\.\d+\.\d+/)
  const directory = process.env['SCREENSHOTS']
  if (directory !== undefined) await content.screenshot({ path: join(directory, `${name}.png`), caret: 'initial' })
}

async function findViolations(page: Page, options: axe.RunOptions): Promise<string[]> {
  if (await page.evaluate<boolean>('window.axe === undefined')) await page.evaluate(axe.source)
  const run = `axe.run(${JSON.stringify({ ...options, resultTypes: ['violations'], preload: false })})`
  const violations = await page.evaluate<axe.Result[]>(`${run}.then((results) => results.violations)`)
  return violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`))
}

/**
 * Checks the current view: axe-core must find no violation in the light theme and no contrast violation in the dark
 * theme, and the page must not scroll horizontally at a width of 375 px. Wait for the view's content first.
 */
export async function audit(page: Page, name: string): Promise<void> {
  const problems: string[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await page.evaluate(NEXT_PAINT)
    await saveScreenshot(page, `${name}-${colorScheme}`)
    const found = await findViolations(page, colorScheme === 'dark' ? { runOnly: ['color-contrast'] } : {})
    problems.push(...found.map((violation) => `${colorScheme}: ${violation}`))
  }
  await page.setViewportSize(NARROW)
  await page.evaluate(NEXT_PAINT)
  await saveScreenshot(page, `${name}-narrow`)
  const width = await page.evaluate<number>('document.documentElement.scrollWidth')
  if (width > NARROW.width) problems.push(`the page is ${width} px wide in a window of ${NARROW.width} px`)
  await page.setViewportSize(WIDE)
  expect(problems, `accessibility of ${name}`).to.deep.equal([])
}

/** Fills in and submits the login form, and waits for the main navigation. */
export async function logIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByRole('textbox', { name: 'User' }).fill(user)
  await page.locator('input[type=password]').fill(password)
  await page.getByRole('button', { name: 'Log in' }).click()
  await page.getByRole('navigation', { name: 'Main' }).waitFor()
}
