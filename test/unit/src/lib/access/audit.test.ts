// Tests the content and rate limits of the audit log, and what a controller logs for retried requests.

import { expect } from 'chai'

import { OutcomeUnknown, type ActiveController } from '../../../../../controller/active-controller.ts'
import { AdminAudit } from '../../../../../controller/service/admin-audit.ts'
import { DRAIN_BROKER } from '../../../../../controller/service/cluster-service.ts'
import { DELETE_TOPICS } from '../../../../../controller/service/topic-service.ts'
import { createOpenAccess } from '../../../../../src/lib/access/access.ts'
import { AuditLog } from '../../../../../src/lib/access/audit.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { fault, WeirError } from '../../../../../src/lib/base/error-code.ts'
import { NODE, userPrincipal } from '../../../../../src/lib/base/principal.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { createLogger, type LogLevel } from '../../../../../src/lib/observe/logger.ts'
import type { Caller, Method } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const alice = userPrincipal('alice', '10.0.0.1')
const change = { method: 'AlterUsers', resource: 'USER:bob', fault: undefined }

describe('the audit log', () => {
  let time: FakeTime
  let logger: FakeLogger
  let audit: AuditLog
  const linesOf = (outcome: string) =>
    logger.lines.map(({ fields }) => fields).filter((one) => one?.['audit'] === outcome)

  beforeEach(() => {
    time = new FakeTime()
    logger = new FakeLogger()
    audit = new AuditLog({ clock: time, logger })
  })

  it('is not silenced by a log level that is set at run time', () => {
    const linesAt = (atStart: LogLevel, later: LogLevel) => {
      const lines: string[] = []
      const node = createLogger({ level: atStart, destination: { write: (line) => void lines.push(line) } })
      const log = new AuditLog({ clock: time, logger: node })
      node.setLevel!(later)
      log.record(alice, change)
      return lines.length
    }
    expect([linesAt('info', 'silent'), linesAt('warn', 'info'), linesAt('warn', 'error')]).to.deep.equal([1, 1, 0])
  })

  it('records the user, address and change, and omits secrets and node-initiated changes', () => {
    const set = [{ mechanism: 'M', salt: Buffer.from('hush') }]
    audit.record(alice, { ...change, request: { remove: [], set, partition: 0 } })
    audit.record(NODE, change)
    expect(logger.lines.map(({ fields }) => fields)).to.deep.equal([
      {
        audit: 'changed',
        user: 'User:alice',
        from: '10.0.0.1',
        method: 'AlterUsers',
        resource: 'USER:bob',
        request: '{"set":[{"mechanism":"M"}],"partition":0}'
      }
    ])
    expect(logger.texts('info')).to.deep.equal(['audit'])
  })

  it('rate-limits denials and failures separately, and never drops a change or an unknown outcome', async () => {
    const logEach = () => {
      audit.recordDenial(alice, 'READ', 'TOPIC:t')
      audit.record(alice, { ...change, fault: fault('INVALID_REQUEST', 'bad') })
      audit.record(alice, { ...change, fault: fault('REQUEST_TIMED_OUT', 'late') })
      audit.record(alice, change)
    }
    for (let count = 0; count < 500; count++) logEach()
    expect(['refused', 'failed', 'unknown', 'changed'].map((outcome) => linesOf(outcome).length)).to.deep.equal([
      100, 100, 500, 500
    ])
    expect(logger.texts('warn')).to.have.length(700)
    await time.advance(10_000)
    audit.recordAuthenticationFailure(alice, 'wrong password')
    logEach()
    expect(linesOf('refused').at(-2)).to.include({ operation: 'LOGIN', unlogged: 400 })
    expect(linesOf('failed').at(-1)).to.include({ unlogged: 400, error: 'INVALID_REQUEST', why: 'bad' })
  })

  it('truncates long names and requests', () => {
    audit.recordDenial(alice, 'READ', 'x'.repeat(30_000))
    audit.record(alice, { ...change, request: { values: Array(9).fill('x'.repeat(30_000)) } })
    expect(linesOf('refused')[0]!['resource']).to.have.length(501)
    expect(linesOf('changed')[0]!['request']).to.have.length(1_501)
  })

  it('logs a long key although a later key with the same prefix has an empty value', () => {
    const prefix = 'k'.repeat(500)
    audit.record(alice, { ...change, request: { [`${prefix}a`]: 'x', [`${prefix}b`]: '' } })
    expect(linesOf('changed')[0]!['request']).to.match(/^\{"k{500}…":"x"\}$/)
  })

  it('processes a huge rejected request over several event loop iterations and counts every item', async () => {
    const controller = { latestImage: EMPTY_IMAGE, leadership: { leaderId: 1 }, commandsWithoutEffect: 0 }
    let recorded = 0
    const access = {
      ...createOpenAccess(audit),
      audit: () => {
        recorded++
      }
    }
    const handle = new AdminAudit(controller as unknown as ActiveController, access, time).audited(
      DELETE_TOPICS as Method<unknown, unknown>,
      () => Promise.reject(new WeirError(fault('INVALID_REQUEST', 'too many')))
    )
    const handled = handle({ names: new Array<string>(20_000).fill('a') }, { principal: alice } as Caller).catch(noop)
    await new Promise(setImmediate)
    expect(recorded).to.be.within(1, 1_000)
    await time.result(handled)
    expect(recorded).to.equal(20_000)
  })

  it('rejects a handler whose changes are not declared', () => {
    const adminAudit = new AdminAudit({} as ActiveController, createOpenAccess(audit), time)
    const register = () => adminAudit.audited(methods.admin.alterUsers, () => Promise.resolve({ users: [] }))
    expect(register).to.throw('Admin/AlterUsers needs withAudit')
  })

  it('records one change for a request that is retried across a controller failover', async () => {
    const lost = fault('NOT_CONTROLLER', 'another controller is active')
    const drainOn = (hasRequest: boolean, error?: WeirError) => {
      const latestImage = { ...EMPTY_IMAGE, requests: new Map(hasRequest ? [['r', {}]] : []) }
      const controller = { latestImage, leadership: { leaderId: 1 }, commandsWithoutEffect: 0 }
      const handle = new AdminAudit(controller as unknown as ActiveController, createOpenAccess(audit), time).audited(
        DRAIN_BROKER as Method<unknown, unknown>,
        () => (error === undefined ? Promise.resolve({}) : Promise.reject(error))
      )
      return () => handle({ id: 1, requestId: 'r' }, { principal: alice } as Caller).catch(noop)
    }
    await drainOn(false, new WeirError(lost))()
    await drainOn(false, new OutcomeUnknown(lost))()
    const drainOnNext = drainOn(true)
    await drainOnNext()
    await drainOnNext()
    expect(logger.lines.map(({ fields }) => [fields?.['audit'], fields?.['repeated']])).to.deep.equal([
      ['unknown', undefined],
      ['changed', true]
    ])
  })
})
