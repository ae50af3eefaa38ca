// Tests the page for the backup and for deleted topics in the browser.

import { expect } from 'chai'

import type { BackupView } from '../../../../src/web/console/api/backup.ts'
import { until } from '../../../support/ledger.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { consoleCluster, type ConsoleCluster } from '../console-cluster.ts'
import { audit, useBrowser } from './harness.ts'
import { rowOf } from './page-content.ts'

describe('console in a browser: backup', () => {
  const browser = useBrowser()
  let dir: ReturnType<typeof makeTempDir>
  let fixture: ConsoleCluster

  before(async () => {
    dir = makeTempDir('console-bucket')
    const topics = [
      { name: 'cache', configs: { 'remote.backup.enable': 'false' } },
      { name: 'orders' },
      { name: 'tmp' }
    ]
    fixture = await consoleCluster({ bucket: `file://${dir.path}`, topics })
    await until(async () => ((await fixture.weir.admin.describeBackup()).current ? undefined : 'no backup'), 60_000)
  })
  after(async () => {
    await fixture.close()
    dir.remove()
  })

  it('shows the restore points, what they leave out, and a tiered topic', async () => {
    await fixture.weir.admin.createTopic({ name: 'events', configs: { 'remote.storage.enable': 'true' } })
    const page = await browser.open(`${fixture.url}backup`)
    await page.getByText('Current', { exact: true }).waitFor()
    await rowOf(page, 'cache').getByText('remote.backup.enable=false').waitFor()
    await page.getByText('weir cluster restore --from').waitFor()
    await audit(page, 'backup')
    await page.goto(`${fixture.url}topics/events`)
    await page.getByText('0 B in the bucket').waitFor()
  })

  it('shows what damage costs, and what has not been verified', async () => {
    const page = await browser.open(`${fixture.url}topics`)
    const key = `${'a'.repeat(32)}/tier/${'b'.repeat(32)}/0/${'0'.repeat(66)}.0.part`
    const damage = [
      { code: 'corrupt', key, topic: 'orders', topicId: '', partition: 0, fromOffset: 100, toOffset: 200 }
    ]
    const problems = [{ code: 'damaged', topic: 'orders', message: `${key} is corrupt` }]
    await page.route(/api.*\/backup/, async (route) => {
      const view = (await (await route.fetch()).json()) as BackupView
      const backup = { ...view.backup, current: false, contentVerifiedMs: undefined, damage, problems }
      await route.fulfill({ json: { ...view, backup } })
    })
    await page.goto(`${fixture.url}backup`)
    for (const text of ['Damaged', '100 to 199', 'Not yet']) await page.getByText(text, { exact: true }).waitFor()
    await audit(page, 'backup-damaged')
    await page.unrouteAll({ behavior: 'wait' })
  })

  it('undeletes one topic and purges another', async () => {
    const { admin } = fixture.weir
    await fixture.weir.producer().send({ topic: 'orders', partition: 0, value: 'kept' })
    for (const name of ['orders', 'tmp']) await admin.deleteTopic(name)
    const page = await browser.open(`${fixture.url}topics`)
    await page.getByRole('link', { name: 'Undelete' }).click()
    await rowOf(page, 'orders').getByRole('button', { name: 'Undelete' }).waitFor()
    await audit(page, 'deleted-topics')
    await rowOf(page, 'orders').getByRole('button', { name: 'Undelete' }).click()
    await page.getByRole('button', { name: 'Undelete topic' }).click()
    await page.getByText('Undeleted topic orders').waitFor()
    await rowOf(page, 'tmp').getByRole('button', { name: 'Purge' }).click()
    await page.getByLabel('to confirm').fill('tmp')
    await page.getByRole('button', { name: 'Purge topic' }).click()
    await page.getByText('No deleted topics').waitFor()
    expect((await admin.offsets('orders', 'end'))[0]).to.include({ offset: 1 })
    expect((await admin.listTopics()).map(({ name }) => name)).not.to.include('tmp')
  })
})
