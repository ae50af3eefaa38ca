// Tests the warnings about environment variables that have no effect.

import { expect } from 'chai'

import { ignoredVariables } from '../../../../../src/lib/config/environment.ts'
import { FAIL_FAST_VARIABLE } from '../../../../../src/lib/observe/internal-errors.ts'
import { LOG_FILE_VARIABLE } from '../../../../../src/lib/os/error-output.ts'
import { EPHEMERAL_DIR_VARIABLE, PARENT_PIPE_VARIABLE } from '../../../../../src/lib/os/parent-pipe.ts'

describe('environment variables', () => {
  it('are reported with a suggestion, and without their value, if the node does not read them', () => {
    for (const [name, advice] of [
      ['WEIR_LOG_RETENTON_HOURS', 'did you mean WEIR_LOG_RETENTION_HOURS?'],
      ['WEIR_RETENTION_HOURS', 'did you mean WEIR_LOG_RETENTION_HOURS?'],
      ['weir_log.retention.hours', 'did you mean WEIR_LOG_RETENTION_HOURS?'],
      ['WEIR_RETENTION_MS', 'set its default WEIR_LOG_RETENTION_MS'],
      ['WEIR_NUM_PARTITIONS', 'is a controller setting'],
      ['WEIR_SOMETHING_ELSE_PORT', 'weir config list']
    ] as const) {
      expect(ignoredVariables({ [name]: 'secret' }, ['broker']).join())
        .to.include(name)
        .and.include(advice)
        .and.not.include('secret')
    }
  })

  it('are not reported if they have another use', () => {
    const internal = [FAIL_FAST_VARIABLE, LOG_FILE_VARIABLE, EPHEMERAL_DIR_VARIABLE, PARENT_PIPE_VARIABLE]
    const names = [...internal, 'PATH', 'WEIR_NODE_ID', 'WEIR_CLIENT', 'WEIR_SERVICE_HOST', 'WEIR_BROKER_PORT']
    expect(ignoredVariables(Object.fromEntries(names.map((name) => [name, 'tcp://host:1'])), ['broker'])).to.deep.equal(
      []
    )
  })
})
