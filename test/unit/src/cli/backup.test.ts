// Tests how the commands and the diagnosis present the verification of a backup.

import { expect } from 'chai'

import { damagedOffsets } from '../../../../src/lib/base/backup-text.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addCluster } from '../../../../src/cli/commands/cluster.ts'
import { addTopic } from '../../../../src/cli/commands/topic.ts'
import { assessBucket, assessTopicBackup } from '../../../../src/client/diagnosis/bucket-assessment.ts'
import type {
  Admin,
  BackupStatus,
  BackupVerification,
  RestoreOptions,
  RestoreStatus
} from '../../../../src/client/types.ts'
import { FakeWeir, run } from './fake-process.ts'

const url = 'file:///bucket'
const POINT = { archiveId: 'a', point: { sequence: 2, timeMs: 2_000 } }
const PACK = {
  code: 'corrupt',
  key: 'a/backup/1.pack',
  topic: 't',
  topicId: '',
  partition: 0,
  fromOffset: 5,
  toOffset: 9
}
const PART = { ...PACK, key: 'a/tier/id/0/1.0.part', topic: 'u' }
const DAMAGED: BackupVerification = {
  ...POINT,
  intact: false,
  depth: 'content',
  objects: 3,
  bytes: 9,
  damage: [PACK, PART],
  omittedDamage: 0,
  warnings: [],
  earlierPoint: { sequence: 1, timeMs: 1_001 }
}
const STATUS: BackupStatus = {
  url,
  archiveId: 'a',
  current: true,
  newest: POINT.point,
  ageMs: 0,
  ageMeasured: true,
  intervalMs: 1_000,
  retentionMs: 9_000,
  leftOut: [],
  earlierArchives: [],
  problems: [],
  damage: []
}

function withProblem(code: string): BackupStatus {
  return { ...STATUS, current: false, problems: [{ code, topic: 't', message: 'the reason' }] }
}

async function restore(flags: string, verifyBackup: Admin['verifyBackup'], state: RestoreStatus['state'] = 'none') {
  const started: RestoreOptions[] = []
  const topics = ['t', 'u'].map((name) => ({
    name,
    partitions: 1,
    replicationFactor: 1,
    downloadBytes: 1,
    tieredBytes: 1
  }))
  const status = () =>
    Promise.resolve({ state, url, archiveId: '', partitions: 0, restoredPartitions: 0, problems: [] })
  const weir = new FakeWeir({
    verifyBackup,
    describeRestore: status,
    waitForRestore: status,
    restoreCluster: (options) => {
      if (!options.validateOnly) started.push(options)
      return Promise.resolve({ ...POINT, sourceClusterId: 'c', topics, users: 0, acls: 0, warnings: [], damage: [] })
    }
  })
  return { started, ...(await run([addCluster], `cluster restore --from ${url} ${flags}`.split(' '), { weir })) }
}

describe('weir cluster restore', () => {
  for (const flag of ['--yes', '--dry-run']) {
    it(`rejects corrupt records with ${flag}, and offers an earlier point`, async () => {
      const { code, err, json, started } = await restore(`${flag} --format json`, () => Promise.resolve(DAMAGED))
      expect({ code, started }).to.deep.equal({ code: 1, started: [] })
      expect(err).to.match(/t +0 +5 to 8 +corrupt[^]*--at 1970-01-01T00:00:01.001Z.*--accept-loss/)
      expect(json()).to.deep.include({ damage: DAMAGED.damage, earlierPoint: DAMAGED.earlierPoint })
    })
  }

  for (const canSkip of [true, false]) {
    it(`${canSkip ? 'also lists the corrupt records' : 'keeps an error that --accept-loss does not avoid'} if an object is missing`, async () => {
      const plan = { ...POINT, sourceClusterId: 'c', topics: [], users: 0, acls: 0, warnings: [], damage: [PART] }
      const weir = new FakeWeir({
        verifyBackup: () => Promise.resolve(DAMAGED),
        restoreCluster: ({ acceptLoss, validateOnly }) => {
          expect(validateOnly).to.equal(true)
          return acceptLoss && canSkip ? Promise.resolve(plan) : Promise.reject(weirError('INVALID_REQUEST', 'missing'))
        }
      })
      const { code, err } = await run([addCluster], ['cluster', 'restore', '--from', url, '--yes'], { weir })
      expect(code).to.equal(1)
      expect(err).to.match(canSkip ? /t +0 +5 to 8 +corrupt[^]*--accept-loss/ : /^error: missing/m)
    })
  }

  it('restores the point that it verified, and downloads only the damaged tiers', async () => {
    const { out, started } = await restore('--yes --content --accept-loss', (options) => {
      expect(options).to.include({ archiveId: 'a', atMs: 2_000, depth: 'content' })
      return Promise.resolve(DAMAGED)
    })
    expect(started[0]).to.deep.include({ archiveId: 'a', atMs: 2_000, acceptLoss: true, downloadedTopics: ['u'] })
    expect(out).to.include('without the damaged records').and.include('weir loss list')
  })

  it('reads only the packs before a restore with --tiered', async () => {
    const { started } = await restore('--yes --tiered --accept-loss', (options) => {
      expect(options).to.include({ depth: 'packs' })
      return Promise.resolve(DAMAGED)
    })
    expect(started[0]).to.include({ tiered: true })
  })

  it('follows a running restore without verifying it again', async () => {
    const { code } = await restore('--yes', () => expect.fail('verified'), 'running')
    expect(code).to.equal(0)
  })

  it('starts without a verification only if the brokers are too old for one', async () => {
    const old = await restore('--yes', () => Promise.reject(weirError('UNSUPPORTED_VERSION', 'unknown method')))
    expect(old.err).to.include('was not verified')
    expect(old.started).to.have.length(1)
    const slow = await restore('--yes', () => Promise.reject(weirError('REQUEST_TIMED_OUT', 'timed out')))
    expect(slow.started).to.deep.equal([])
  })
})

describe('a restore that the broker rejects', () => {
  for (const command of ['topic restore t', `cluster restore --from ${url}`]) {
    for (const canSkip of [true, false]) {
      it(`lists ${canSkip ? 'skippable' : 'fatal'} damage in the JSON of ${command}`, async () => {
        const plan = {
          ...POINT,
          sourceClusterId: 'c',
          topics: [],
          users: 0,
          acls: 0,
          warnings: [],
          damage: DAMAGED.damage
        }
        const respond = ({ acceptLoss, validateOnly }: Partial<RestoreOptions> = {}) =>
          acceptLoss && validateOnly && canSkip
            ? Promise.resolve(plan)
            : Promise.reject(weirError('INVALID_REQUEST', 'missing'))
        const weir = new FakeWeir({
          verifyBackup: () => Promise.resolve(DAMAGED),
          restoreCluster: respond,
          restoreTopic: (_, options) => respond(options)
        })
        const { code, json } = await run([addCluster, addTopic], `${command} --format json`.split(' '), { weir })
        expect(code).to.equal(1)
        expect(json()).to.deep.include({ damage: DAMAGED.damage })
      })
    }
  }
})

describe('the state of the backup', () => {
  const findingsOf = (bucket: Parameters<typeof assessBucket>[0]['bucket']) =>
    assessBucket({ bucket }).findings.map(({ code, severity }) => `${severity} ${code}`)

  for (const [problem, state, finding] of [
    ['damaged', 'damaged', 'error backup-damaged'],
    ['stale', 'partial', 'warning backup-behind'],
    ['unverified', 'unverified', 'info backup-behind'],
    ['bucket', 'failing', 'warning backup-behind']
  ] as const) {
    it(`can be ${state}`, async () => {
      const backup = withProblem(problem)
      const weir = new FakeWeir({ describeBackup: () => Promise.resolve(backup) })
      const { code, out } = await run([addCluster], ['cluster', 'backup', 'status', '--check'], { weir })
      expect(code).to.equal(4)
      expect(out).to.match(new RegExp(`backup:? +${state}[^]*content verified:? +not yet`))
      expect(findingsOf({ backup, probes: [] })).to.deep.equal([finding])
    })
  }

  it('warns of damage to an older point, and mentions versioning once', () => {
    const probes = [1, 2].map((broker) => ({ broker, url, versioned: true }) as const)
    expect(findingsOf({ backup: { ...STATUS, damage: [PACK] }, probes })).to.deep.equal([
      'warning backup-damaged',
      'info bucket-versioned'
    ])
  })

  it('explains damage only for the topic that has it', () => {
    const bucket = { backup: withProblem('damaged'), probes: [] }
    expect(['t', 'u'].map((topic) => assessTopicBackup(topic, bucket, undefined).length)).to.deep.equal([1, 0])
  })

  it('does not print unknown offsets as numbers', () => {
    const text = (fromOffset: number, toOffset: number) => damagedOffsets({ fromOffset, toOffset })
    expect([text(-1, -1), text(3, -1), text(-1, 3)]).to.deep.equal(['unknown', 'from 3 on', 'up to 2'])
  })
})
