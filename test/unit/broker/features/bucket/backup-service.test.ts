// Tests what the Backups service reveals to callers and to the audit log.

import { expect } from 'chai'

import { backupService, type BackupServiceDependencies } from '../../../../../broker/features/bucket/backup-service.ts'
import { fault, weirError } from '../../../../../src/lib/base/error-code.ts'
import { redactFields } from '../../../../../src/lib/base/secrets.ts'

const PROBLEMS = ['', 'open', 'secret'].map((topic) => ({ code: 'round', topic, message: `${topic} fails` }))
const DAMAGE = ['open', 'secret'].map((topic) => ({ code: 'missing', topic, topicId: topic, key: `tier/${topic}` }))

function call(name: string, request: object, audited: unknown[] = [], denied = ''): Promise<unknown> {
  const deps = {
    access: {
      authorize: (_principal: unknown, action: string, topic?: string) =>
        action === denied || topic === 'secret' ? fault('CLUSTER_AUTHORIZATION_FAILED', 'denied') : undefined,
      isAuthorized: (_principal: unknown, _action: string, topic: string) => topic === 'open',
      audit: (_principal: unknown, entry: unknown) => audited.push(entry)
    },
    image: () => ({ offset: 1 }),
    describeBackup: () => Promise.resolve({ leftOut: PROBLEMS.slice(1), problems: PROBLEMS, damage: DAMAGE }),
    verifyBackup: () => Promise.resolve({ damage: DAMAGE }),
    describeRestore: () => Promise.resolve({ problems: PROBLEMS }),
    restoreCluster: () => Promise.reject(weirError('INVALID_REQUEST', 'invalid URL'))
  } as unknown as BackupServiceDependencies
  const handler = backupService(deps).find(({ method }) => method.path.endsWith(name))
  return (handler as unknown as { run(request: object, caller: object): Promise<unknown> }).run(request, {})
}

describe('the Backups service', () => {
  for (const name of ['DescribeBackup', 'DescribeRestore']) {
    it(`hides the name of a forbidden topic in ${name}, but not that it has a problem`, async () => {
      const response = await call(name, {})
      expect(response).to.have.property('problems').with.length(3)
      expect(JSON.stringify(response)).to.include('open fails').and.not.include('secret')
    })
  }

  it('verifies only its own backup for a user who may only describe, and hides forbidden topics', async () => {
    const verify = (request: object) =>
      call('VerifyBackup', { url: '', archiveId: '', topics: [], ...request }, [], 'backUpCluster').catch(String)
    expect(await verify({}))
      .to.have.property('damage')
      .with.length(2)
    expect(JSON.stringify(await verify({})))
      .to.include('tier/open')
      .and.not.include('secret')
    for (const request of [{ url: 's3://other' }, { archiveId: 'a' }, { topics: ['secret'] }])
      expect(await verify(request)).to.include('denied')
  })

  it('keeps the credentials in an invalid URL out of the audit log', async () => {
    const audited: unknown[] = []
    await call('RestoreCluster', { url: 's3://key:secret@bucket/prefix' }, audited).catch(String)
    expect(JSON.stringify(redactFields(audited)))
      .to.include('bucket/prefix')
      .and.not.include('secret')
  })
})
