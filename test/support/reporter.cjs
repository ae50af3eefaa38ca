// Mocha's spec report, closed by plain lines for people and scripts: `FAILED test: reason` for each test that failed,
// then `N passed, N failed[, N skipped]`.

const { reporters } = require('mocha')

const MAX_REASON_CHARACTERS = 300

class ClosingLineReporter extends reporters.Spec {
  /** Mocha calls this after the report has ended, so nothing comes behind the line. */
  done(failures, exit) {
    for (const test of this.failures) {
      const reason = String(test.err?.message).replaceAll(/\s+/gu, ' ').slice(0, MAX_REASON_CHARACTERS)
      console.log(`FAILED ${test.fullTitle()}: ${reason}`)
    }
    const { passes, pending } = this.stats
    console.log(`${passes} passed, ${failures} failed${pending === 0 ? '' : `, ${pending} skipped`}`)
    exit(failures)
    // A test that failed may have left something open, which would keep this process running.
    if (failures > 0) process.exit(1)
  }
}

module.exports = ClosingLineReporter
