// Tests the command that commits backup rounds.

import { expect } from 'chai'

import { commitBackup, type CommitBackup } from '../../../../controller/state/backup-commands.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { EMPTY_IMAGE, type BrokerImage, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { NO_REMOTE } from '../../../../src/lib/metadata/remote.ts'

describe('committing a backup round', () => {
  let image: MetadataImage
  const useArchive = (id: string) => {
    image = {
      ...image,
      remote: { ...NO_REMOTE, archives: new Map([[id, { id, url: '', state: 'current', generation: 0 }]]) }
    }
  }
  /** Returns the error code, or the sequences of the floor, the newest point and the latest round. */
  const commit = (role: string, sequence: number, other: Partial<CommitBackup> = {}) => {
    const round = { archiveId: 'a', role, sequence, key: `a/${sequence}`, timeMs: 0, ...other }
    const result = commitBackup(image, { kind: 'commitBackup', brokerId: 1, brokerEpoch: 7, ...round })
    if (!result.ok) return result.fault.code
    for (const record of result.value.records) if (record.kind === 'backup') image = { ...image, backup: record.state }
    return [image.backup?.floor, image.backup?.newest, image.backup?.latest].map((one) => one?.sequence)
  }

  beforeEach(() => {
    image = { ...EMPTY_IMAGE, brokers: new Map([[1, { id: 1, epoch: 7 } as BrokerImage]]) }
    useArchive('a')
  })

  it('accepts a retry, but neither a rival round nor a gap', () => {
    expect(commit('progress', 1)).to.deep.equal([undefined, undefined, 1])
    for (let attempt = 0; attempt < 2; attempt++) expect(commit('point', 2)).to.deep.equal([2, 2, 2])
    expect(commit('point', 2, { key: 'a/rival' })).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    expect(commit('point', 4)).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    expect(commit('point', 3, { brokerEpoch: 6 })).to.equal(ErrorCode.STALE_BROKER_EPOCH)
  })

  it('moves the floor only forward, and never past the newest point', () => {
    ;['point', 'point', 'progress'].forEach((role, index) => commit(role, index + 1))
    expect(commit('floor', 3)).to.equal(ErrorCode.INVALID_REQUEST)
    for (const sequence of [2, 1]) expect(commit('floor', sequence)).to.deep.equal([2, 2, 3])
  })

  it('starts again in a new archive', () => {
    commit('point', 1)
    useArchive('b')
    expect(commit('point', 2)).to.equal(ErrorCode.INVALID_UPDATE_VERSION)
    expect(commit('progress', 1, { archiveId: 'b', key: 'b/1' })).to.deep.equal([undefined, undefined, 1])
  })
})
