// Mocha's spec reporter, followed by a summary that scripts can parse: `FAILED test: reason` for each failed test, then
// `N passed, N failed[, N skipped]`.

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
    // Print the reason immediately, because an interrupted run never reaches Mocha's detailed report.
    runner.on(Runner.constants.EVENT_TEST_FAIL, (_test, error) => { console.log(`        ${reasonOf(error)}`) })
  }

  /** Mocha calls this after its own report, so the summary is the last output. */
  done(failures, exit) {
    for (const test of this.failures) console.log(`FAILED ${test.fullTitle()}: ${reasonOf(test.err)}`)
    const { passes, pending } = this.stats
    console.log(`${passes} passed, ${failures} failed${pending === 0 ? '' : `, ${pending} skipped`}`)
    exit(failures)
    // A failed test may have leaked a handle, which would keep this process running.
    if (failures > 0) process.exit(1)
  }
}

module.exports = ClosingLineReporter
