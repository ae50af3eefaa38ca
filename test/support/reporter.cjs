// Mocha's spec report, closed by plain lines for people and scripts: `FAILED test: reason` for each test that failed,
// then `N passed, N failed[, N skipped]`.

const { reporters, Runner } = require('mocha')

const MAX_REASON_CHARACTERS = 300

function reasonOf(error) {
  return String(error?.message).replaceAll(/\s+/gu, ' ').slice(0, MAX_REASON_CHARACTERS)
}

class ClosingLineReporter extends reporters.Spec {
  /**
   * @param {import('mocha').Runner} runner
   * @param {import('mocha').MochaOptions} options
   */
  constructor(runner, options) {
    super(runner, options)
    // The details follow only at the end, which an interrupted run does not reach.
    runner.on(Runner.constants.EVENT_TEST_FAIL, (_test, error) => { console.log(`        ${reasonOf(error)}`) })
  }

  /** Mocha calls this after the report has ended, so nothing comes behind the line. */
  done(failures, exit) {
    for (const test of this.failures) console.log(`FAILED ${test.fullTitle()}: ${reasonOf(test.err)}`)
    const { passes, pending } = this.stats
    console.log(`${passes} passed, ${failures} failed${pending === 0 ? '' : `, ${pending} skipped`}`)
    exit(failures)
    // A test that failed may have left something open, which would keep this process running.
    if (failures > 0) process.exit(1)
  }
}

module.exports = ClosingLineReporter
